package inside

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// root is a descriptor of a folder that stands for "/" in each path below it. So no link of an image leads to this machine's files.
type root int

func openRoot(dir string) (root, error) {
	fd, err := unix.Open(dir, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	return root(fd), withPath(dir, err)
}

func withPath(name string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

func pathOfDescriptor(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

func (r root) open(name string, flags int) (fd int, err error) {
	how := unix.OpenHow{Flags: uint64(flags | unix.O_CLOEXEC), Resolve: unix.RESOLVE_IN_ROOT}
	if flags&unix.O_CREAT != 0 {
		how.Mode = 0o644
	}
	for err = unix.EAGAIN; errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR); { // any mount on the machine may disturb the lookup
		fd, err = unix.Openat2(int(r), name, &how)
	}
	return fd, err
}

// openFolder first creates the folder and its parents, if they are missing.
func (r root) openFolder(name string) (int, error) {
	fd, err := r.open(name, unix.O_PATH|unix.O_DIRECTORY)
	if !errors.Is(err, unix.ENOENT) || name == path.Dir(name) {
		return fd, err
	}
	if err := r.inParentOf(name, func(parent int, base string) error { return unix.Mkdirat(parent, base, 0o755) }); err != nil {
		return -1, err
	}
	return r.open(name, unix.O_PATH|unix.O_DIRECTORY)
}

// inParentOf takes an entry that exists already for a success.
func (r root) inParentOf(name string, create func(parent int, base string) error) error {
	parent, err := r.openFolder(path.Dir(name))
	if err != nil {
		return err
	}
	defer CloseAll([]int{parent})
	if err := create(parent, path.Base(name)); !errors.Is(err, unix.EEXIST) {
		return err
	}
	return nil
}

// openFile first creates the file and its folders, if they are missing.
func (r root) openFile(name string, flags int) (int, error) {
	if err := r.inParentOf(name, func(int, string) error { return nil }); err != nil {
		return -1, err
	}
	return r.open(name, flags|unix.O_CREAT)
}

func (r root) writeFiles(contentByPath map[string]string) error {
	for name, content := range contentByPath {
		_ = r.inParentOf(name, func(parent int, base string) error { return unix.Unlinkat(parent, base, 0) }) // it may be a link that leads nowhere
		fd, err := r.openFile(name, unix.O_WRONLY|unix.O_TRUNC)
		if err != nil {
			return withPath(name, err)
		}
		file := os.NewFile(uintptr(fd), name)
		_, err = file.WriteString(content)
		if err := cmp.Or(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// attach puts a detached mount at a path.
func (r root) attach(mount int, target string) error {
	var info unix.Stat_t
	if err := unix.Fstat(mount, &info); err != nil {
		return withPath(target, err)
	}
	open := r.openFolder
	if info.Mode&unix.S_IFMT != unix.S_IFDIR {
		open = func(name string) (int, error) { return r.openFile(name, unix.O_RDONLY) }
	}
	at, err := open(target)
	if err != nil {
		return withPath(target, err)
	}
	defer CloseAll([]int{at})
	return withPath(target, unix.MoveMount(mount, "", at, "", unix.MOVE_MOUNT_F_EMPTY_PATH|unix.MOVE_MOUNT_T_EMPTY_PATH))
}

// bind shows a path of this machine at a path.
func (r root) bind(source, target string) error {
	mount, err := detachedCopyOf(source)
	if err != nil {
		return err
	}
	defer CloseAll([]int{mount})
	return r.attach(mount, target)
}

func detachedCopyOf(source string) (int, error) {
	mount, err := unix.OpenTree(unix.AT_FDCWD, source, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE)
	return mount, withPath(source, err)
}

// mountImage returns the root of an overlay of the image, with what the kernel gives to each container.
func mountImage(q ImageRequest) (root, error) {
	unix.Umask(0o022)
	if err := unix.Sethostname([]byte(q.Hostname)); err != nil {
		return -1, withPath("the host's name", err)
	}
	if err := cmp.Or(mountMemory(q.Layer), mountOverlay(q.Layer, q.Folder)); err != nil {
		return -1, err
	}
	r, err := openRoot(MergedIn(q.Layer))
	if err != nil {
		return -1, err
	}
	for _, name := range []string{"/proc", "/sys", "/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty"} {
		if err := r.bind(name, name); err != nil && !errors.Is(err, unix.ENOENT) {
			return -1, err
		}
	}
	return r, cmp.Or(r.completeDevices(), r.writeFiles(map[string]string{
		"/etc/hostname":    q.Hostname + "\n",
		"/etc/hosts":       hostsFile(q.Hostname),
		"/etc/resolv.conf": "nameserver 127.0.0.1\n", // musl fails on "search ."
	}))
}

func (r root) completeDevices() error {
	const files = "/proc/self/fd"
	for name, target := range map[string]string{"fd": files, "stdin": files + "/0", "stdout": files + "/1", "stderr": files + "/2", "ptmx": "pts/ptmx"} {
		if err := r.inParentOf("/dev/"+name, func(parent int, base string) error { return unix.Symlinkat(target, parent, base) }); err != nil {
			return withPath("/dev/"+name, err)
		}
	}
	terminals, err := r.openFolder("/dev/pts")
	if err != nil {
		return withPath("/dev/pts", err)
	}
	defer CloseAll([]int{terminals})
	// Few programs need a terminal, such as the tools that restart a service when its sources change.
	_ = unix.Mount("outboxtest", pathOfDescriptor(terminals), "devpts", unix.MS_NOSUID|unix.MS_NOEXEC, "newinstance,ptmxmode=0666,mode=0620")
	sharedMemory, err := r.openFolder("/dev/shm")
	if err != nil {
		return withPath("/dev/shm", err)
	}
	defer CloseAll([]int{sharedMemory})
	return withPath("/dev/shm", unix.Chmod(pathOfDescriptor(sharedMemory), 0o1777))
}

// findProgram returns the path in the image. Like an engine, it first creates a missing working directory.
func (r root) findProgram(q FindRequest) (string, error) {
	dir, err := r.openFolder(q.Dir)
	if err != nil {
		return "", withPath("its working directory "+q.Dir, err)
	}
	CloseAll([]int{dir})
	folders := strings.Split(q.SearchPath, ":")
	if strings.Contains(q.Program, "/") {
		folders = []string{""}
	}
	for _, folder := range folders {
		name := path.Join(folder, q.Program)
		if !path.IsAbs(name) {
			name = path.Join(q.Dir, name)
		}
		if r.isProgram(name) {
			return name, nil
		}
	}
	return "", fmt.Errorf("the image has no program %s", q.Program)
}

func (r root) isProgram(name string) bool {
	fd, err := r.open(name, unix.O_PATH)
	if err != nil {
		return false
	}
	defer CloseAll([]int{fd})
	var info unix.Stat_t
	return unix.Fstat(fd, &info) == nil && info.Mode&unix.S_IFMT == unix.S_IFREG && info.Mode&0o111 != 0
}

// openPipesToAllUsers lets a program of any user open /dev/stdout. Nobody else can reach a pipe that has no name.
func openPipesToAllUsers(streams []int) {
	for _, fd := range streams {
		var info unix.Stat_t
		if unix.Fstat(fd, &info) == nil && info.Mode&unix.S_IFMT == unix.S_IFIFO {
			_ = unix.Fchmod(fd, 0o666) // most programs do not open them again
		}
	}
}
