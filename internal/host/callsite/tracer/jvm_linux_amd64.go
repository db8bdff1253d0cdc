package tracer

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
	quickjvm "github.com/outboxtest/outboxtest/internal/host/jvm"
)

const (
	attachTimeout  = 10 * time.Second
	attachInterval = 5 * time.Millisecond
	maxDumpBytes   = 16 << 20
)

var (
	javaFrame     = regexp.MustCompile(`(?m)^\tat ([^(\s]+)\.[^.(]+\((?:[^()]*/)?([^/():]+):(\d+)\)$`)
	javaClassPath = regexp.MustCompile(`(?m)^java\.class\.path=(.*)$`)
)

// jvm asks for thread dumps as jcmd does, which a JRE lacks.
type jvm struct {
	pid    int
	attach sync.Once
	socket *os.File // nil if the JVM does not answer
	// These two are from the class path.
	classFolders  []string
	newestArchive string
}

func openJVM(pid int) program {
	if executable, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)); filepath.Base(executable) != "java" {
		return nil
	}
	return &jvm{pid: pid}
}

func (*jvm) breakpoints() []breakpoint { return nil }

func (j *jvm) stack(t *thread) []callsite.Frame {
	j.attach.Do(func() {
		j.openSocket()
		j.readClassPath()
	})
	return parseJavaStack(j.ask("threaddump"), t.id, j.compiledFileOf)
}

// openSocket makes the JVM listen. The socket's name is removed at once, because a killed JVM would leave it behind.
func (j *jvm) openSocket() {
	request, socket := fmt.Sprintf("/proc/%d/root/tmp/.attach_pid%[1]d", j.pid), fmt.Sprintf("/proc/%d/root/tmp/.java_pid%[1]d", j.pid)
	if _, err := os.Lstat(socket); err != nil {
		if unix.Mknod(request, unix.S_IFREG|0o600, 0) == nil {
			defer os.Remove(request)
		}
		_ = unix.Kill(j.pid, unix.SIGQUIT)
	}
	for deadline := time.Now().Add(attachTimeout); time.Now().Before(deadline); time.Sleep(attachInterval) {
		if file, err := os.OpenFile(socket, unix.O_PATH|unix.O_NOFOLLOW, 0); err == nil {
			j.socket, _ = file, os.Remove(socket)
			return
		}
	}
}

// ask returns "" if the JVM does not answer.
func (j *jvm) ask(command string) string {
	if j.socket == nil {
		return ""
	}
	conn, err := net.DialTimeout("unix", fmt.Sprintf("/proc/self/fd/%d", j.socket.Fd()), attachTimeout)
	if err != nil {
		return ""
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(attachTimeout))
	_, _ = io.WriteString(conn, "1\x00"+command+"\x00\x00\x00\x00") // the protocol's version, the command and three empty arguments
	answer, _ := io.ReadAll(io.LimitReader(conn, maxDumpBytes))
	return string(answer)
}

func (j *jvm) readClassPath() {
	match := javaClassPath.FindStringSubmatch(j.ask("properties"))
	if match == nil {
		return
	}
	dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", j.pid))
	argv, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", j.pid))
	var newest time.Time
	for entry := range strings.SplitSeq(cmp.Or(originalJar(string(argv)), match[1]), `\:`) {
		if !filepath.IsAbs(entry) {
			entry = filepath.Join(dir, entry)
		}
		switch info, err := os.Stat(entry); {
		case err != nil:
		case info.IsDir():
			j.classFolders = append(j.classFolders, entry)
		case info.ModTime().After(newest):
			j.newestArchive, newest = entry, info.ModTime()
		}
	}
}

// originalJar returns the user's jar if the JVM runs an extracted copy, whose time says nothing about the build.
func originalJar(argv string) string {
	_, rest, _ := strings.Cut(argv, "\x00"+quickjvm.OriginalJarFlag)
	jar, _, _ := strings.Cut(rest, "\x00")
	return jar
}

// compiledFileOf returns the file of a class in a folder, or else the newest archive, since dependencies precede a build.
func (j *jvm) compiledFileOf(class string) string {
	for _, folder := range j.classFolders {
		if file := filepath.Join(folder, class+".class"); unix.Access(file, unix.F_OK) == nil {
			return file
		}
	}
	return j.newestArchive
}

// parseJavaStack returns the frames of one thread of a dump. Newer JVMs print the thread's id as a decimal number.
func parseJavaStack(dump string, tid int, compiledFileOf func(class string) string) (stack []callsite.Frame) {
	_, rest, found := strings.Cut(dump, fmt.Sprintf(" nid=%#x ", tid))
	if !found {
		_, rest, _ = strings.Cut(dump, fmt.Sprintf(" nid=%d ", tid))
	}
	own, _, _ := strings.Cut(rest, "\n\n")
	for _, match := range javaFrame.FindAllStringSubmatch(own, -1) {
		class := strings.ReplaceAll(match[1], ".", "/")
		line, _ := strconv.Atoi(match[3])
		stack = append(stack, callsite.Frame{File: path.Join(path.Dir(class), match[2]), Line: line, Compiled: compiledFileOf(class)})
	}
	return stack
}
