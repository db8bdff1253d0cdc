// This library puts a process on a clock that the harness can move forward. The process loads it through LD_PRELOAD.
//
// The clock is the real time plus an offset, which stands in a file that every process maps. The library adds the offset
// to each reading of a clock. It cuts each timed wait into slices, so that the wait notices when the offset has grown.
// A process that uses any other timer says so in a second file, and the harness then skips no more time.
//
// The library links against no C library, so one build serves glibc and musl.

#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

typedef int64_t nanos;

#define MILLISECOND ((nanos)1000000)
#define SECOND (1000 * MILLISECOND)

// The harness relies on these four values. They also stand in clock.go.
#define SHORTEST_SLICE (2 * MILLISECOND)
#define LONGEST_SLICE (50 * MILLISECOND)
#define LONGEST_ALERT_SLICE (10 * MILLISECOND)
#define MAX_SPEED 512

// A longer wait never ends in a test, and its end would overflow.
#define MAX_WAIT_SECONDS ((nanos)50 * 365 * 24 * 3600)

// The page remembers so many steps of the clock. The number also stands in clock.go.
#define MAX_STEPS 65536

// This is the content of the mapped file. Only the harness writes it.
struct page {
	nanos skipped;        // all time that was ever skipped; it never falls
	nanos skipped_before; // the part of it that belongs to earlier trials
	nanos alert_until;    // until this real monotonic time, a skip may come at any moment
	int64_t step_count;   // of the current trial
	struct step {
		nanos at, skipped; // the real time by the clock of the file systems, and the field skipped after the step
	} steps[];             // a ring of MAX_STEPS
};

static const struct page no_page;
static const struct page *page = &no_page;
// Each trial starts at the real time, and no process sees a clock go back. So a process leaves out only the time that earlier
// trials had skipped when it started. A child keeps its parent's monotonic clock, but takes the wall clock of the current
// trial. A new session of the database thus agrees with the target.
static nanos left_out_of_monotonic, left_out_of_wall;
// A server whose sessions are threads has no children. Its wall clock goes back to the real time with each trial instead.
static bool is_threaded_server;
static char report_path[1024];

#define LOAD(field) __atomic_load_n(&page->field, __ATOMIC_ACQUIRE)

static nanos wall_left_out(void) { return is_threaded_server ? LOAD(skipped_before) : left_out_of_wall; }

// ---- The real functions ----

// An allocator may call syscall and clock_gettime while it starts. dlsym allocates, so these two cannot use it.
static long raw_syscall(long number, long a, long b, long c, long d, long e, long f) {
	long result;
#if defined(__x86_64__)
	register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
	__asm__ volatile("syscall" : "=a"(result) : "a"(number), "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9) : "rcx", "r11", "memory");
#elif defined(__aarch64__)
	register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c;
	register long x3 __asm__("x3") = d, x4 __asm__("x4") = e, x5 __asm__("x5") = f;
	__asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5) : "memory");
	result = x0;
#else
#error "the clock needs x86-64 or arm64"
#endif
	return result;
}

static long with_errno(long result) {
	if (result < 0 && result > -4096) {
		errno = (int)-result;
		return -1;
	}
	return result;
}

extern void *dlvsym(void *, const char *, const char *) __attribute__((weak)); // musl lacks it

static void *find_real(void **cache, const char *name) {
	void *found = __atomic_load_n(cache, __ATOMIC_RELAXED);
	if (found) return found;
	// Older versions of glibc would return the condition variables of 2002, which have another layout.
	if (dlvsym && strncmp(name, "pthread_cond_", 13) == 0) found = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
	if (!found) found = dlsym(RTLD_NEXT, name);
	__atomic_store_n(cache, found, __ATOMIC_RELAXED);
	return found;
}

#define REAL(name) ({ static void *cache; (__typeof__(&name))find_real(&cache, #name); })

static int (*fast_clock_gettime)(clockid_t, struct timespec *);

static int real_clock_gettime(clockid_t id, struct timespec *t) {
	return fast_clock_gettime ? fast_clock_gettime(id, t) : (int)with_errno(raw_syscall(SYS_clock_gettime, id, (long)t, 0, 0, 0, 0));
}

#pragma weak getenv

__attribute__((constructor)) static void map_page(void) {
	// A position-independent Go program has a loader, but no C library. It calls nothing here, so no other name is looked up.
	if (!getenv) return;
	int saved_errno = errno;
	const char *path = getenv("OUTBOXTEST_CLOCK"), *report = getenv("OUTBOXTEST_CLOCK_REPORT");
	is_threaded_server = getenv("OUTBOXTEST_CLOCK_THREADED") != NULL;
	fast_clock_gettime = REAL(clock_gettime);
	if (report && strlen(report) < sizeof report_path) strcpy(report_path, report);
	int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	if (file >= 0) {
		const struct page *mapped = mmap(NULL, sizeof *page + MAX_STEPS * sizeof(struct step), PROT_READ, MAP_SHARED, file, 0);
		if (mapped != MAP_FAILED) {
			left_out_of_monotonic = left_out_of_wall = mapped->skipped_before;
			page = mapped;
		}
		close(file);
	}
	errno = saved_errno;
}

pid_t fork(void) {
	pid_t pid = REAL(fork)();
	if (pid == 0) left_out_of_wall = LOAD(skipped_before);
	return pid;
}

// ---- Reading a clock ----

static nanos to_nanos(struct timespec t) { return t.tv_sec * SECOND + t.tv_nsec; }

static struct timespec to_timespec(nanos n) { return (struct timespec){.tv_sec = n / SECOND, .tv_nsec = n % SECOND}; }

static nanos real_now(clockid_t id) {
	struct timespec t = {0};
	real_clock_gettime(id, &t);
	return to_nanos(t);
}

static bool is_wall_clock(clockid_t id) { return id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_TAI; }

static bool is_monotonic_clock(clockid_t id) {
	return id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE || id == CLOCK_MONOTONIC_RAW || id == CLOCK_BOOTTIME;
}

static nanos offset_of(clockid_t id) {
	if (is_wall_clock(id)) return LOAD(skipped) - wall_left_out();
	return is_monotonic_clock(id) ? LOAD(skipped) - left_out_of_monotonic : 0;
}

static nanos now(clockid_t id) { return real_now(id) + offset_of(id); }

int clock_gettime(clockid_t id, struct timespec *t) {
	int result = real_clock_gettime(id, t);
	nanos offset = offset_of(id);
	if (result == 0 && offset != 0) *t = to_timespec(to_nanos(*t) + offset);
	return result;
}

// The header promises that the first argument is not null, and some callers break that promise.
int shifted_gettimeofday(struct timeval *t, struct timezone *zone) __asm__("gettimeofday");
int shifted_gettimeofday(struct timeval *t, struct timezone *zone) {
	nanos n = now(CLOCK_REALTIME);
	if (t) *t = (struct timeval){.tv_sec = n / SECOND, .tv_usec = n % SECOND / 1000};
	if (zone) *zone = (struct timezone){0};
	return 0;
}

time_t time(time_t *t) {
	time_t seconds = now(CLOCK_REALTIME) / SECOND;
	if (t) *t = seconds;
	return seconds;
}

int timespec_get(struct timespec *t, int base) { return base == TIME_UTC && clock_gettime(CLOCK_REALTIME, t) == 0 ? base : 0; }

// ---- The times of files ----

// offset_at returns what the library added to the wall clock at a real time. A file thus keeps its time while the clock skips.
static nanos offset_at(nanos real) {
	int64_t end = LOAD(step_count), oldest = end > MAX_STEPS ? end - MAX_STEPS : 0, first_later = oldest;
	while (first_later < end) {
		int64_t middle = (first_later + end) / 2;
		if (page->steps[middle % MAX_STEPS].at <= real) first_later = middle + 1;
		else end = middle;
	}
	return first_later == oldest ? 0 : page->steps[(first_later - 1) % MAX_STEPS].skipped - wall_left_out();
}

// The kernel sets the times of files by the real clock. A worker that touches a file as its heartbeat would look dead after a skip.
static void shift_file_times(struct timespec *changed, struct timespec *modified) {
	if (!report_path[0] || LOAD(step_count) == 0) return; // a server outlives the trial whose steps the page has
	// A later time comes from the process's own clock.
	bool is_set_by_kernel = modified->tv_sec > 0 && modified->tv_sec <= changed->tv_sec && to_nanos(*modified) <= to_nanos(*changed);
	if (is_set_by_kernel) *modified = to_timespec(to_nanos(*modified) + offset_at(to_nanos(*modified)));
	*changed = to_timespec(to_nanos(*changed) + offset_at(to_nanos(*changed)));
}

static int with_shifted_times(long result, struct stat *s) {
	if (result == 0) shift_file_times(&s->st_ctim, &s->st_mtim);
	return (int)with_errno(result);
}

static int stat_at(int folder, const char *path, struct stat *s, int flags) {
	return with_shifted_times(raw_syscall(SYS_newfstatat, folder, (long)path, (long)s, flags, 0, 0), s);
}

// Each of these functions has four names. Programs that were built for glibc before 2.33 call the two that take a version.
#define DEFINE_AS(symbol, result, ...) \
	int shifted_##symbol(__VA_ARGS__) __asm__(#symbol); \
	int shifted_##symbol(__VA_ARGS__) { return result; }
#define DEFINE_STAT(name, name64, old_name, old_name64, result, ...) \
	DEFINE_AS(name, result, __VA_ARGS__) \
	int shifted_large_##name(__VA_ARGS__) __asm__(#name64) __attribute__((alias(#name))); \
	DEFINE_AS(old_name, ((void)version, result), int version, __VA_ARGS__) \
	DEFINE_AS(old_name64, ((void)version, result), int version, __VA_ARGS__)

DEFINE_STAT(stat, stat64, __xstat, __xstat64, stat_at(AT_FDCWD, path, s, 0), const char *path, struct stat *s)
DEFINE_STAT(lstat, lstat64, __lxstat, __lxstat64, stat_at(AT_FDCWD, path, s, AT_SYMLINK_NOFOLLOW), const char *path, struct stat *s)
DEFINE_STAT(fstat, fstat64, __fxstat, __fxstat64, with_shifted_times(raw_syscall(SYS_fstat, file, (long)s, 0, 0, 0, 0), s), int file, struct stat *s)
DEFINE_STAT(fstatat, fstatat64, __fxstatat, __fxstatat64, stat_at(folder, path, s, flags), int folder, const char *path, struct stat *s, int flags)

// Some systems lack the header of struct statx. Its times have the layout of a timespec.
static int extended_stat(int folder, const char *path, int flags, unsigned mask, char *s) {
	enum { CHANGED_OFFSET = 96, MODIFIED_OFFSET = 112 };
	long result = raw_syscall(SYS_statx, folder, (long)path, flags, mask, (long)s, 0);
	if (result == 0) shift_file_times((struct timespec *)(s + CHANGED_OFFSET), (struct timespec *)(s + MODIFIED_OFFSET));
	return (int)with_errno(result);
}

DEFINE_AS(statx, extended_stat(folder, path, flags, mask, s), int folder, const char *path, int flags, unsigned mask, char *s)

// ---- Slices ----

// is_sliced reports whether a timeout is valid, and may end during a test. The real function gets any other as it is.
static bool is_sliced(const struct timespec *t) {
	return page != &no_page && t && t->tv_sec >= 0 && t->tv_sec < 3 * MAX_WAIT_SECONDS && t->tv_nsec >= 0 && t->tv_nsec < SECOND;
}

static bool is_long(const struct timespec *duration) {
	return is_sliced(duration) && duration->tv_sec < MAX_WAIT_SECONDS && to_nanos(*duration) > SHORTEST_SLICE;
}

// The end of a wait is a time on the process's monotonic clock.
static nanos end_after(nanos duration) { return now(CLOCK_MONOTONIC) + duration; }

static nanos end_at(clockid_t id, const struct timespec *deadline) {
	// The skipped time cancels out, so a skip between two of these readings cannot move the end.
	nanos left_out = is_wall_clock(id) ? wall_left_out() : left_out_of_monotonic;
	nanos ahead = to_nanos(*deadline) - real_now(id);
	return real_now(CLOCK_MONOTONIC) + ahead + left_out - left_out_of_monotonic;
}

static nanos time_left(nanos end) {
	nanos left = end - now(CLOCK_MONOTONIC);
	return left > 0 ? left : 0;
}

// next_slice returns how long to wait in real time. The clock runs at most MAX_SPEED times as fast, so no slice outlasts the end.
static nanos next_slice(nanos end) {
	nanos left = time_left(end), slice = LONGEST_SLICE;
	if (real_now(CLOCK_MONOTONIC) < LOAD(alert_until)) {
		slice = left / MAX_SPEED > SHORTEST_SLICE ? left / MAX_SPEED : SHORTEST_SLICE;
		if (slice > LONGEST_ALERT_SLICE) slice = LONGEST_ALERT_SLICE;
	}
	return left < slice ? left : slice;
}

// ---- Waits that a signal interrupts ----

typedef int (*interruptible_wait)(void *arguments, struct timespec slice, const sigset_t *mask);

// wait_in_slices calls wait until it returns something other than 0, or the end has come. A signal that came between two
// slices would interrupt neither. So all signals stay blocked, and only the slices unblock them.
static int wait_in_slices(nanos end, const sigset_t *mask, interruptible_wait wait, void *arguments) {
	sigset_t all, before;
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	int result;
	do {
		result = wait(arguments, to_timespec(next_slice(end)), mask ? mask : &before);
	} while (result == 0 && time_left(end) > 0);
	int saved_errno = errno;
	sigprocmask(SIG_SETMASK, &before, NULL);
	errno = saved_errno;
	return result;
}

static struct timespec from_milliseconds(int n) { return to_timespec(n * MILLISECOND); }

struct poll_arguments {
	struct pollfd *files;
	nfds_t count;
};

static int poll_once(void *arguments, struct timespec slice, const sigset_t *mask) {
	struct poll_arguments *a = arguments;
	return REAL(ppoll)(a->files, a->count, &slice, mask);
}

int ppoll(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *mask) {
	if (!is_long(timeout)) return REAL(ppoll)(files, count, timeout, mask);
	return wait_in_slices(end_after(to_nanos(*timeout)), mask, poll_once, &(struct poll_arguments){files, count});
}

int poll(struct pollfd *files, nfds_t count, int milliseconds) {
	struct timespec timeout = from_milliseconds(milliseconds);
	return is_long(&timeout) ? ppoll(files, count, &timeout, NULL) : REAL(poll)(files, count, milliseconds);
}

// Programs that were built with _FORTIFY_SOURCE call these two.
int __poll_chk(struct pollfd *files, nfds_t count, int milliseconds, size_t size) {
	(void)size;
	return poll(files, count, milliseconds);
}

int __ppoll_chk(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *mask, size_t size) {
	(void)size;
	return ppoll(files, count, timeout, mask);
}

struct select_arguments {
	int count;
	size_t size;
	fd_set *sets[3];
	char *wanted; // a copy of the sets, because each slice that times out empties them
};

static int select_once(void *arguments, struct timespec slice, const sigset_t *mask) {
	struct select_arguments *a = arguments;
	for (int i = 0; i < 3; i++) {
		if (a->sets[i]) memcpy(a->sets[i], a->wanted + i * a->size, a->size);
	}
	return REAL(pselect)(a->count, a->sets[0], a->sets[1], a->sets[2], &slice, mask);
}

int pselect(int count, fd_set *read, fd_set *write, fd_set *except, const struct timespec *timeout, const sigset_t *mask) {
	const int max_count = 1 << 16; // the copy of the sets is on the stack
	if (!is_long(timeout) || count < 0 || count > max_count) return REAL(pselect)(count, read, write, except, timeout, mask);
	size_t size = (size_t)(count + 63) / 64 * 8;
	char wanted[3 * size + 1];
	struct select_arguments a = {count, size, {read, write, except}, wanted};
	for (int i = 0; i < 3; i++) {
		if (a.sets[i]) memcpy(wanted + i * size, a.sets[i], size);
	}
	return wait_in_slices(end_after(to_nanos(*timeout)), mask, select_once, &a);
}

int select(int count, fd_set *read, fd_set *write, fd_set *except, struct timeval *timeout) {
	if (!timeout) return REAL(select)(count, read, write, except, timeout);
	struct timespec duration = {.tv_sec = timeout->tv_sec + timeout->tv_usec / 1000000, .tv_nsec = timeout->tv_usec % 1000000 * 1000};
	if (!is_long(&duration)) return REAL(select)(count, read, write, except, timeout);
	nanos end = end_after(to_nanos(duration));
	int result = pselect(count, read, write, except, &duration, NULL);
	nanos left = time_left(end);
	*timeout = (struct timeval){.tv_sec = left / SECOND, .tv_usec = left % SECOND / 1000};
	return result;
}

struct epoll_arguments {
	int file;
	struct epoll_event *events;
	int count;
};

static int epoll_once(void *arguments, struct timespec slice, const sigset_t *mask) {
	struct epoll_arguments *a = arguments;
	return REAL(epoll_pwait)(a->file, a->events, a->count, (int)((to_nanos(slice) + MILLISECOND - 1) / MILLISECOND), mask);
}

int epoll_pwait(int file, struct epoll_event *events, int count, int milliseconds, const sigset_t *mask) {
	struct timespec timeout = from_milliseconds(milliseconds);
	if (!is_long(&timeout)) return REAL(epoll_pwait)(file, events, count, milliseconds, mask);
	return wait_in_slices(end_after(to_nanos(timeout)), mask, epoll_once, &(struct epoll_arguments){file, events, count});
}

int epoll_wait(int file, struct epoll_event *events, int count, int milliseconds) { return epoll_pwait(file, events, count, milliseconds, NULL); }

int epoll_pwait2(int file, struct epoll_event *events, int count, const struct timespec *timeout, const sigset_t *mask) {
	if (!is_long(timeout)) return REAL(epoll_pwait2)(file, events, count, timeout, mask);
	return wait_in_slices(end_after(to_nanos(*timeout)), mask, epoll_once, &(struct epoll_arguments){file, events, count});
}

int clock_nanosleep(clockid_t id, int flags, const struct timespec *request, struct timespec *rest) {
	bool is_absolute = flags & TIMER_ABSTIME;
	if (!(is_wall_clock(id) || is_monotonic_clock(id)) || !(is_absolute ? is_sliced(request) : is_long(request))) {
		return REAL(clock_nanosleep)(id, flags, request, rest);
	}
	int saved_errno = errno;
	nanos end = is_absolute ? end_at(id, request) : end_after(to_nanos(*request));
	int error = wait_in_slices(end, NULL, poll_once, &(struct poll_arguments){NULL, 0}) < 0 ? errno : 0;
	if (error && rest && !is_absolute) *rest = to_timespec(time_left(end));
	errno = saved_errno;
	return error;
}

int nanosleep(const struct timespec *request, struct timespec *rest) { return (int)with_errno(-clock_nanosleep(CLOCK_MONOTONIC, 0, request, rest)); }

int usleep(useconds_t microseconds) {
	struct timespec request = to_timespec((nanos)microseconds * 1000);
	return nanosleep(&request, NULL);
}

unsigned sleep(unsigned seconds) {
	struct timespec rest = {0};
	return nanosleep(&(struct timespec){.tv_sec = seconds}, &rest) == 0 ? 0 : (unsigned)rest.tv_sec;
}

// A signal that comes between two slices stays pending, because the caller has blocked it.
int sigtimedwait(const sigset_t *signals, siginfo_t *info, const struct timespec *timeout) {
	if (!is_long(timeout)) return REAL(sigtimedwait)(signals, info, timeout);
	for (nanos end = end_after(to_nanos(*timeout));;) {
		struct timespec slice = to_timespec(next_slice(end));
		int result = REAL(sigtimedwait)(signals, info, &slice);
		if (result >= 0 || errno != EAGAIN || time_left(end) == 0) return result;
	}
}

// ---- Waits with a deadline ----

// UNTIL returns the result of a call that takes a deadline on the clock id. It repeats the call, each time with the end of
// one slice in the variable deadline, while keeps_waiting is true of the result.
#define UNTIL(id, call, keeps_waiting) \
	if (!is_sliced(deadline)) return call; \
	for (nanos end = end_at(id, deadline);;) { \
		struct timespec slice_end = to_timespec(real_now(id) + next_slice(end)); \
		deadline = &slice_end; \
		int result = call; \
		if (!(keeps_waiting) || time_left(end) == 0) return result; \
	}

#define UNTIL_LOCKED(id, call) UNTIL(id, call, result == ETIMEDOUT)

int sem_timedwait(sem_t *s, const struct timespec *deadline) { UNTIL(CLOCK_REALTIME, REAL(sem_timedwait)(s, deadline), result < 0 && errno == ETIMEDOUT) }

int sem_clockwait(sem_t *s, clockid_t id, const struct timespec *deadline) { UNTIL(id, REAL(sem_clockwait)(s, id, deadline), result < 0 && errno == ETIMEDOUT) }

int pthread_mutex_timedlock(pthread_mutex_t *m, const struct timespec *deadline) { UNTIL_LOCKED(CLOCK_REALTIME, REAL(pthread_mutex_timedlock)(m, deadline)) }

int pthread_mutex_clocklock(pthread_mutex_t *m, clockid_t id, const struct timespec *deadline) { UNTIL_LOCKED(id, REAL(pthread_mutex_clocklock)(m, id, deadline)) }

int pthread_rwlock_timedrdlock(pthread_rwlock_t *l, const struct timespec *deadline) { UNTIL_LOCKED(CLOCK_REALTIME, REAL(pthread_rwlock_timedrdlock)(l, deadline)) }

int pthread_rwlock_timedwrlock(pthread_rwlock_t *l, const struct timespec *deadline) { UNTIL_LOCKED(CLOCK_REALTIME, REAL(pthread_rwlock_timedwrlock)(l, deadline)) }

int pthread_timedjoin_np(pthread_t t, void **value, const struct timespec *deadline) { UNTIL_LOCKED(CLOCK_REALTIME, REAL(pthread_timedjoin_np)(t, value, deadline)) }

// A signal for a condition variable is lost if it comes between two slices. So the library counts the signals, and a wait
// ends if the count has changed. Variables that share a count only cause a spurious wake-up, which every caller must expect.
static unsigned signal_counts[4093];

static unsigned *signal_count_of(const void *condition) { return &signal_counts[(uintptr_t)condition / 8 % (sizeof signal_counts / sizeof *signal_counts)]; }

int pthread_cond_signal(pthread_cond_t *c) {
	__atomic_add_fetch(signal_count_of(c), 1, __ATOMIC_SEQ_CST);
	return REAL(pthread_cond_signal)(c);
}

int pthread_cond_broadcast(pthread_cond_t *c) {
	__atomic_add_fetch(signal_count_of(c), 1, __ATOMIC_SEQ_CST);
	return REAL(pthread_cond_broadcast)(c);
}

static int unless_signalled(int result, int timed_out, const void *condition, unsigned count_before) {
	return result == timed_out && __atomic_load_n(signal_count_of(condition), __ATOMIC_SEQ_CST) != count_before ? 0 : result;
}

// A condition variable does not tell its clock. A deadline after 2001 is on the wall clock, because no machine runs that long.
static clockid_t clock_of(const struct timespec *deadline) { return deadline->tv_sec > 1000000000 ? CLOCK_REALTIME : CLOCK_MONOTONIC; }

int pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, const struct timespec *deadline) {
	unsigned count = __atomic_load_n(signal_count_of(c), __ATOMIC_SEQ_CST);
	clockid_t id = clock_of(deadline);
	UNTIL_LOCKED(id, unless_signalled(REAL(pthread_cond_timedwait)(c, m, deadline), ETIMEDOUT, c, count))
}

int pthread_cond_clockwait(pthread_cond_t *c, pthread_mutex_t *m, clockid_t id, const struct timespec *deadline) {
	unsigned count = __atomic_load_n(signal_count_of(c), __ATOMIC_SEQ_CST);
	UNTIL_LOCKED(id, unless_signalled(REAL(pthread_cond_clockwait)(c, m, id, deadline), ETIMEDOUT, c, count))
}

// ---- The threads of C11, which librdkafka uses. Some systems lack their header. ----

enum { C11_TIMED_OUT = 4 };

int cnd_signal(void *c), cnd_broadcast(void *c);
int cnd_timedwait(void *c, void *m, const struct timespec *deadline), mtx_timedlock(void *m, const struct timespec *deadline);

int cnd_signal(void *c) {
	__atomic_add_fetch(signal_count_of(c), 1, __ATOMIC_SEQ_CST);
	return REAL(cnd_signal)(c);
}

int cnd_broadcast(void *c) {
	__atomic_add_fetch(signal_count_of(c), 1, __ATOMIC_SEQ_CST);
	return REAL(cnd_broadcast)(c);
}

int cnd_timedwait(void *c, void *m, const struct timespec *deadline) {
	unsigned count = __atomic_load_n(signal_count_of(c), __ATOMIC_SEQ_CST);
	UNTIL(CLOCK_REALTIME, unless_signalled(REAL(cnd_timedwait)(c, m, deadline), C11_TIMED_OUT, c, count), result == C11_TIMED_OUT)
}

int mtx_timedlock(void *m, const struct timespec *deadline) { UNTIL(CLOCK_REALTIME, REAL(mtx_timedlock)(m, deadline), result == C11_TIMED_OUT) }

int thrd_sleep(const struct timespec *request, struct timespec *rest) {
	int error = clock_nanosleep(CLOCK_MONOTONIC, 0, request, rest);
	return error == 0 ? 0 : error == EINTR ? -1 : -2;
}

// ---- Timers that stay on the real clock ----

static void report(const char *line) {
	if (!report_path[0]) return;
	long file = raw_syscall(SYS_openat, AT_FDCWD, (long)report_path, O_WRONLY | O_APPEND | O_CLOEXEC, 0, 0, 0);
	if (file < 0) return;
	raw_syscall(SYS_write, file, (long)line, (long)strlen(line), 0, 0, 0);
	raw_syscall(SYS_close, file, 0, 0, 0, 0, 0);
}

static void report_timer(const char *name) {
	static bool is_reported;
	if (!__atomic_exchange_n(&is_reported, true, __ATOMIC_RELAXED)) report(name);
}

static bool is_armed(const struct itimerspec *t) { return t && (t->it_value.tv_sec || t->it_value.tv_nsec); }

int timerfd_settime(int file, int flags, const struct itimerspec *t, struct itimerspec *old) {
	if (is_armed(t)) report_timer("timerfd_settime\n");
	return REAL(timerfd_settime)(file, flags, t, old);
}

int timer_settime(timer_t timer, int flags, const struct itimerspec *t, struct itimerspec *old) {
	if (is_armed(t)) report_timer("timer_settime\n");
	return REAL(timer_settime)(timer, flags, t, old);
}

// glibc and musl declare the first argument differently.
int reported_setitimer(int kind, const struct itimerval *t, struct itimerval *old) __asm__("setitimer");
int reported_setitimer(int kind, const struct itimerval *t, struct itimerval *old) {
	if (kind == ITIMER_REAL && t && (t->it_value.tv_sec || t->it_value.tv_usec)) report_timer("setitimer\n");
	return (int)with_errno(raw_syscall(SYS_setitimer, kind, (long)t, (long)old, 0, 0, 0));
}

// A signal handler may call alarm, so snprintf is not safe here.
static char *prepend_number(char *text, uint64_t n) {
	do *--text = (char)('0' + n % 10);
	while (n /= 10);
	*--text = ' ';
	return text;
}

// Each call is reported with its process, its seconds and the real time, because the clock may skip while no alarm is set.
unsigned alarm(unsigned seconds) {
	char line[80] = {[78] = '\n'};
	char *numbers = prepend_number(prepend_number(prepend_number(line + 78, real_now(CLOCK_REALTIME)), seconds), getpid());
	report(memcpy(numbers - 5, "alarm", 5));
	return REAL(alarm)(seconds);
}

int setsockopt(int file, int level, int name, const void *value, socklen_t size) {
	const struct timeval *t = value;
	if (level == SOL_SOCKET && name == SO_RCVTIMEO && t && size >= sizeof *t && (t->tv_sec || t->tv_usec)) report_timer("SO_RCVTIMEO\n");
	return REAL(setsockopt)(file, level, name, value, size);
}

// ---- System calls that a runtime makes by number, as Rust and C++ do for a futex ----

enum { FUTEX_WAIT_FOR = 0, FUTEX_WAIT_UNTIL = 9, FUTEX_COMMAND_MASK = 127, FUTEX_ON_WALL_CLOCK = 256 };

// A wake-up between two slices is not lost, because the next slice finds that the futex's value has changed.
static long wait_for_futex(const long a[6]) {
	const struct timespec *timeout = (const struct timespec *)a[3];
	bool is_absolute = (a[1] & FUTEX_COMMAND_MASK) == FUTEX_WAIT_UNTIL;
	clockid_t id = a[1] & FUTEX_ON_WALL_CLOCK ? CLOCK_REALTIME : CLOCK_MONOTONIC;
	for (nanos end = is_absolute ? end_at(id, timeout) : end_after(to_nanos(*timeout));;) {
		struct timespec slice = to_timespec((is_absolute ? real_now(id) : 0) + next_slice(end));
		long result = raw_syscall(SYS_futex, a[0], a[1], a[2], (long)&slice, a[4], a[5]);
		if (result != -ETIMEDOUT || time_left(end) == 0) return result;
	}
}

long syscall(long number, ...) {
	long a[6];
	va_list list;
	va_start(list, number);
	for (int i = 0; i < 6; i++) a[i] = va_arg(list, long);
	va_end(list);
	long command = a[1] & FUTEX_COMMAND_MASK;
	const struct timespec *timeout = (const struct timespec *)a[3];
	if (number == SYS_futex && (command == FUTEX_WAIT_FOR ? is_long(timeout) : command == FUTEX_WAIT_UNTIL && is_sliced(timeout))) {
		return with_errno(wait_for_futex(a));
	}
	if (number == SYS_statx) return extended_stat((int)a[0], (const char *)a[1], (int)a[2], (unsigned)a[3], (char *)a[4]);
	if (number == SYS_clock_gettime) return clock_gettime((clockid_t)a[0], (struct timespec *)a[1]);
	if (number == SYS_timerfd_settime && is_armed((const struct itimerspec *)a[2])) report_timer("timerfd_settime\n");
	return with_errno(raw_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]));
}
