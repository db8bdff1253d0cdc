package inside

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// mountPrivateFiles makes every lookup of a name ask the harness, and hides the usual Unix sockets of the machine's own
// servers. Such a socket is a file, so a network namespace does not keep a program from it.
func mountPrivateFiles() error {
	hostname, _ := os.Hostname()
	switches, _ := os.ReadFile("/etc/nsswitch.conf") // a missing file is not replaced
	// The files are written to a file system that is mounted only for this moment, so none is left on a disk.
	const scratch = "/dev"
	if err := unix.Mount("outboxtest", scratch, "tmpfs", 0, ""); err != nil {
		return err
	}
	for name, content := range map[string]string{
		"/etc/hosts":         hostsFile(hostname),
		"/etc/resolv.conf":   "nameserver 127.0.0.1\nsearch .\n",
		"/etc/nsswitch.conf": withPlainHostLookup(string(switches)),
	} {
		private := path.Join(scratch, path.Base(name))
		if err := os.WriteFile(private, []byte(content), 0o644); err != nil {
			return err
		}
		if err := mountIfReachable(private, name, "", unix.MS_BIND); err != nil {
			return err
		}
	}
	if err := unix.Unmount(scratch, unix.MNT_DETACH); err != nil {
		return err
	}
	// nscd would look up names outside.
	for _, folder := range []string{"/var/run/nscd", "/var/run/postgresql", "/var/run/redis"} {
		if err := mountIfReachable("outboxtest", folder, "tmpfs", unix.MS_RDONLY); err != nil {
			return err
		}
	}
	if err := mountIfReachable("outboxtest", path.Dir(MySQLSocketPath), "tmpfs", 0); err != nil {
		return err
	}
	for _, socket := range []string{"/tmp/.s.PGSQL.5432", "/tmp/mysql.sock", "/var/lib/mysql/mysql.sock", "/var/run/docker.sock"} {
		if err := mountIfReachable(os.DevNull, socket, "", unix.MS_BIND); err != nil {
			return err
		}
	}
	return nil
}

func hostsFile(hostname string) string {
	return "127.0.0.1 localhost " + hostname + "\n::1 ip6-localhost\n"
}

// withPlainHostLookup edits the content of nsswitch.conf.
func withPlainHostLookup(switches string) string {
	lines := strings.Split(switches, "\n")
	for i, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "hosts:") {
			lines[i] = "hosts: files dns"
		}
	}
	return strings.Join(lines, "\n")
}

// MySQLSocketPath is where MySQL's C library and PHP connect if the host is localhost.
const MySQLSocketPath = "/var/run/mysqld/mysqld.sock"

// listenAtMySQLSocket returns a listening socket in the folder that [mountPrivateFiles] has replaced, or none if the machine
// lacks that folder.
func listenAtMySQLSocket() []int {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	if unix.Bind(fd, &unix.SockaddrUnix{Name: MySQLSocketPath}) != nil || unix.Listen(fd, unix.SOMAXCONN) != nil {
		_ = unix.Close(fd)
		return nil
	}
	return []int{fd}
}

// mountIfReachable does nothing if the target is missing, or if this user cannot reach it anyway.
func mountIfReachable(source, target, fileSystem string, flags uintptr) error {
	if _, err := os.Stat(target); errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err := unix.Mount(source, target, fileSystem, flags, ""); err != nil {
		return fmt.Errorf("%s: %w", target, err)
	}
	return nil
}
