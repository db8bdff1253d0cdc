package goclock_test

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
)

// watchAsGoDoes returns a poller that reports each event of the pipe once.
func watchAsGoDoes(t *testing.T, path string) int {
	t.Helper()
	pipe, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK, 0)
	check(t, err)
	poller, err := unix.EpollCreate1(0)
	check(t, err)
	t.Cleanup(func() { unix.Close(pipe); unix.Close(poller) })
	check(t, unix.EpollCtl(poller, unix.EPOLL_CTL_ADD, pipe, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLET}))
	return poller
}

func TestEachStepWakesEachProgramOnce(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page")
	w, err := goclock.NewWaker(page)
	check(t, err)
	defer w.Close()
	pollers := []int{watchAsGoDoes(t, page+".steps"), watchAsGoDoes(t, page+".steps")}
	for _, steps := range []int{0, 1, 1, 0, 3, 0} {
		for range steps {
			w.Wake()
		}
		for _, poller := range pollers {
			if n, err := unix.EpollWait(poller, make([]unix.EpollEvent, 1), 0); n != min(steps, 1) {
				t.Errorf("%d events after %d steps: %v", n, steps, err)
			}
		}
	}
}
