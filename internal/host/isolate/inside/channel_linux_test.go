package inside

import (
	"errors"
	"io"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestAChannelCarriesMessagesOfAnySizeWithTheirDescriptors(t *testing.T) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	harness, _ := NewChannel(pair[0])
	keeper, _ := NewChannel(pair[1])
	defer keeper.Close()
	paths := []string{"short", strings.Repeat("\xff", 1<<20), "short again"}
	go func() {
		defer harness.Close()
		for _, path := range paths {
			_ = harness.Send(Request{Launch: &LaunchRequest{Path: path}}, unix.Stderr) // the other end notices a failure
		}
	}()
	for i, path := range paths {
		var q Request
		fds, err := keeper.Receive(&q)
		if err != nil || len(fds) != 1 || q.Launch.Path != path {
			t.Fatalf("message %d has changed, or has the descriptors %v: %v", i, fds, err)
		}
		for _, fd := range []int{fds[0], pair[1]} {
			if flags, _ := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); flags&unix.FD_CLOEXEC == 0 {
				t.Errorf("a program would inherit the descriptor %d", fd)
			}
		}
		CloseAll(fds)
	}
	if _, err := keeper.Receive(new(Request)); !errors.Is(err, io.EOF) {
		t.Errorf("a closed channel returns %v", err)
	}
}
