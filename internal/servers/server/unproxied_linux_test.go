package server

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
)

// strangerVariable has the test binary connect to its value when it is started again.
const strangerVariable = "SERVER_TEST_CONNECT"

func TestMain(m *testing.M) {
	if addr := os.Getenv(strangerVariable); addr != "" {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		fmt.Println("connected")
		_, _ = io.Copy(io.Discard, os.Stdin)
		_ = conn.Close()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// connectFrom has another process connect, and returns its name and how to end it.
func connectFrom(t *testing.T, addr string) (name string, end func()) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe)
	cmd.Env = append(os.Environ(), strangerVariable+"="+addr)
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	end = sync.OnceFunc(func() {
		if err := in.Close(); err != nil {
			t.Error(err)
		}
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(end)
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "connected\n" {
		t.Fatalf("it says %q, %v", line, err)
	}
	comm, err := os.ReadFile("/proc/self/comm") // the same program
	if err != nil {
		t.Fatal(err)
	}
	return string(comm[:len(comm)-1]), end
}

// listen takes connections at an address until the test ends.
func listen(t *testing.T, network, at string) string {
	t.Helper()
	l, err := net.Listen(network, at)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() { // it ends with its client
				_, _ = io.Copy(io.Discard, conn)
				_ = conn.Close()
			}()
		}
	}()
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		<-done
	})
	return l.Addr().String()
}

func expectStrangers(t *testing.T, addr string, want ...string) {
	t.Helper()
	if got, err := UnproxiedConnections(addr, ""); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestStrangers(t *testing.T) {
	addr, other := listen(t, "tcp4", "127.0.0.1:0"), listen(t, "tcp4", "127.0.0.1:0")
	ours, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ours.Close() }()
	expectStrangers(t, addr)
	name, end := connectFrom(t, addr)
	expectStrangers(t, addr, fmt.Sprintf("a connection to the broker by %q", name))
	expectStrangers(t, other)
	end()
	expectStrangers(t, addr)
}

// Connections that we open and close all the time are never taken for another's,
// also while we start processes.
func TestStrangersAmongOurOwn(t *testing.T) {
	addr := listen(t, "tcp4", "127.0.0.1:0")
	stop := make(chan struct{})
	var busy sync.WaitGroup
	defer busy.Wait()
	defer close(stop)
	for range 2 {
		busy.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				conn, err := net.Dial("tcp", addr)
				if err != nil {
					t.Error(err)
					return
				}
				// Nothing is kept of a connection that is reset.
				_ = conn.(*net.TCPConn).SetLinger(0)
				_ = conn.Close()
			}
		})
	}
	for range 20 {
		if err := exec.Command("true").Run(); err != nil {
			t.Fatal(err)
		}
		expectStrangers(t, addr)
	}
}
