// This program does what its argument names, and prints how many seconds passed on the monotonic and on the wall clock.
// Each wait lasts an hour, unless something ends it.

#define _GNU_SOURCE
#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>
#include <time.h>
#include <unistd.h>

enum { HOUR = 3600 };

static struct timespec in_an_hour(clockid_t id) {
	struct timespec t;
	clock_gettime(id, &t);
	t.tv_sec += HOUR;
	return t;
}

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static int turn;

// The mutex stays locked for longer than a slice, so the other thread is between two slices when its signal comes.
static void *signal_between_slices(void *unused) {
	pthread_mutex_lock(&mutex);
	usleep(200 * 1000);
	turn = 1;
	pthread_cond_signal(&condition);
	pthread_mutex_unlock(&mutex);
	return unused;
}

static void *write_later(void *file) {
	usleep(200 * 1000);
	return (void *)write(*(int *)file, "x", 1);
}

static void ignore(int signal) { (void)signal; }

// wait_as returns 1 if the call has ended as it does without the library.
static int wait_as(const char *name) {
#define IS(text) (strcmp(name, text) == 0)
	struct timespec hour = {HOUR, 0}, wall = in_an_hour(CLOCK_REALTIME), monotonic = in_an_hour(CLOCK_MONOTONIC);
	struct epoll_event event;
	pthread_condattr_t attributes;
	pthread_t thread;
	sigset_t signals;
	sem_t semaphore;
	fd_set files;
	int word = 0, ends[2];
	sem_init(&semaphore, 0, 0);
	sigemptyset(&signals);
	pthread_mutex_lock(&mutex);
	if (IS("sleep")) return sleep(HOUR) == 0;
	if (IS("nanosleep")) return nanosleep(&hour, NULL) == 0;
	if (IS("clock_nanosleep")) return clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &wall, NULL) == 0;
	if (IS("epoll_pwait2")) return epoll_pwait2(epoll_create1(0), &event, 1, &hour, NULL) == 0;
	if (IS("poll")) return poll(NULL, 0, HOUR * 1000) == 0;
	if (IS("select")) return select(0, NULL, NULL, NULL, &(struct timeval){HOUR, 0}) == 0;
	if (IS("epoll_wait")) return epoll_wait(epoll_create1(0), &event, 1, HOUR * 1000) == 0;
	if (IS("sigtimedwait")) return sigtimedwait(&signals, NULL, &hour) < 0 && errno == EAGAIN;
	if (IS("sem_timedwait")) return sem_timedwait(&semaphore, &wall) < 0 && errno == ETIMEDOUT;
	if (IS("mutex")) return pthread_mutex_timedlock(&mutex, &wall) == ETIMEDOUT;
	if (IS("condition")) return pthread_cond_timedwait(&condition, &mutex, &wall) == ETIMEDOUT;
	if (IS("futex")) return syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, &hour) < 0 && errno == ETIMEDOUT;
	if (IS("futex until")) return syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, 0, &monotonic, NULL, -1) < 0 && errno == ETIMEDOUT;
	if (IS("C11 condition")) {
		cnd_t c;
		mtx_t m;
		return cnd_init(&c) == thrd_success && mtx_init(&m, mtx_plain) == thrd_success && mtx_lock(&m) == thrd_success && cnd_timedwait(&c, &m, &wall) == thrd_timedout;
	}
	if (IS("monotonic condition")) {
		pthread_condattr_init(&attributes);
		pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
		pthread_cond_init(&condition, &attributes);
		return pthread_cond_timedwait(&condition, &mutex, &monotonic) == ETIMEDOUT;
	}
	if (IS("signalled condition")) {
		pthread_create(&thread, NULL, signal_between_slices, NULL);
		while (!turn && pthread_cond_timedwait(&condition, &mutex, &wall) == 0) {}
		return turn;
	}
	if (IS("readable file") && pipe(ends) == 0) {
		pthread_create(&thread, NULL, write_later, &ends[1]);
		FD_ZERO(&files);
		FD_SET(ends[0], &files);
		return select(ends[0] + 1, &files, NULL, NULL, &(struct timeval){HOUR, 0}) == 1 && FD_ISSET(ends[0], &files);
	}
	if (IS("interrupted sleep")) {
		sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, NULL);
		setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {0, 200 * 1000}, .it_interval = {0, 200 * 1000}}, NULL);
		return nanosleep(&hour, &hour) < 0 && errno == EINTR && hour.tv_sec > HOUR / 2;
	}
	if (IS("timerfd")) return timerfd_settime(timerfd_create(CLOCK_MONOTONIC, 0), 0, &(struct itimerspec){.it_value = hour}, NULL) == 0;
	return 0;
}

int main(int count, char **arguments) {
	struct timespec before = in_an_hour(CLOCK_MONOTONIC);
	time_t wall_before = time(NULL);
	if (count != 2 || !wait_as(arguments[1])) return 1;
	printf("%ld %ld", (long)(in_an_hour(CLOCK_MONOTONIC).tv_sec - before.tv_sec), (long)(time(NULL) - wall_before));
	return 0;
}
