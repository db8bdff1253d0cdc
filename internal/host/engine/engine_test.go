package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func TestWithRegistry(t *testing.T) {
	for _, test := range []struct{ registry, name, want string }{
		{"", "postgres:16", "postgres:16"},
		{"registry.example.com/mirror/", "postgres:16", "registry.example.com/mirror/postgres:16"},
		{"registry.example.com", "apache/kafka", "registry.example.com/apache/kafka"},
		{"registry.example.com", "ghcr.io/me/shop:1", "ghcr.io/me/shop:1"},
		{"registry.example.com", "localhost/shop", "localhost/shop"},
		{"registry.example.com", "here:5000/shop", "here:5000/shop"},
	} {
		if got := prefixWithRegistry(test.registry, test.name); got != test.want {
			t.Errorf("%q before %q is %q, want %q", test.registry, test.name, got, test.want)
		}
	}
}

func TestStateOf(t *testing.T) {
	for _, test := range []struct {
		answer container.WaitResponse
		want   string
	}{
		{container.WaitResponse{}, "exited with status 0"},
		{container.WaitResponse{StatusCode: 3}, "exited with status 3"},
		{container.WaitResponse{StatusCode: 137}, "was ended by the signal: killed"},
		{container.WaitResponse{StatusCode: 255}, "exited with status 255"},
	} {
		if got := exitStateOf(test.answer); got.String() != test.want || !got.Exited {
			t.Errorf("%+v %s, want %s", test.answer, got, test.want)
		}
	}
	if got := exitStateOf(container.WaitResponse{Error: &container.WaitExitError{Message: "lost"}}); got.Err == nil {
		t.Errorf("an error is lost in %+v", got)
	}
}

func TestChoose(t *testing.T) {
	ports, chose, err := assignPorts(map[int]int{1: 0, 2: 0, 3: 77})
	if err != nil || !chose || ports[1] < 15000 || ports[1] == ports[2] || ports[3] != 77 {
		t.Errorf("got %v, %v, %v", ports, chose, err)
	}
	l, err := net.Listen("tcp", net.JoinHostPort(loopbackIP, strconv.Itoa(ports[1])))
	if err != nil {
		t.Fatalf("a port that was free: %v", err)
	}
	_ = l.Close()
	if _, chose, err = assignPorts(map[int]int{3: 77}); chose || err != nil {
		t.Errorf("got %v, %v", chose, err)
	}
	if !bindAddress("127.0.0.1").IsLoopback() || bindAddress("docker").IsLoopback() || bindAddress("192.0.2.1").IsLoopback() {
		t.Error("only an engine on this machine opens its ports on the loopback")
	}
}

// What outlives a run is told from what belongs to a living one by its maker.
func TestKeptFor(t *testing.T) {
	mine := map[string]string{machineLabel: hostname(), processLabel: processIdentity()}
	if got := reasonToKeep(mine); !strings.Contains(got, "is alive") {
		t.Errorf("what this process made may go: %q", got)
	}
	for process, want := range map[string]string{
		fmt.Sprint(os.Getpid(), " another time"): "",
		"0 " + startTime(os.Getpid()):            "",
		"somebody":                               "not written by outboxtest",
	} {
		got := reasonToKeep(map[string]string{machineLabel: hostname(), processLabel: process})
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("that of process %q is kept for %q, want %q", process, got, want)
		}
	}
	mine[machineLabel] = "elsewhere"
	if got := reasonToKeep(mine); !strings.Contains(got, `"elsewhere"`) {
		t.Errorf("that of another machine is kept for %q", got)
	}
}

func TestOutput(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	var watched []string
	o, err := newOutputCollector(Spec{LogPath: log, MaxLogBytes: 40, PipeStdout: true, Secrets: []string{"", "hunter2"}, OnLine: func(l string) { watched = append(watched, l) }})
	if err != nil {
		t.Fatal(err)
	}
	stdout, stderr := o.writers()
	for i := range 10 {
		fmt.Fprintf(stderr, "error %d hunter2\r\n", i) // 12 bytes with its secret hidden
	}
	for _, part := range []string{"spl", "it hunter2\n\n" + strings.Repeat("x", proc.MaxLineBytes+1), "\nend"} {
		if _, err := io.WriteString(stdout, part); err != nil {
			t.Fatal(err)
		}
	}
	stdout.Flush()
	stderr.Flush()
	o.markExited()
	if err := o.close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(log)
	if want := "error 0 ***\n... 96 bytes left out ...\nerror 9 ***\n"; err != nil || string(text) != want {
		t.Errorf("the log is %q, %v, want %q", text, err, want)
	}
	if got := o.tail(); got != "error 9 ***\n" {
		t.Errorf("the tail is %q", got)
	}
	for _, want := range []proc.Line{{Text: "split hunter2"}, {}, {Text: strings.Repeat("x", proc.MaxLineBytes), IsTruncated: true}, {Text: "end"}} {
		if got, err := o.nextLine(t.Context()); err != nil || got != want {
			t.Errorf("got %.40q, cut %v, %v, want %.40q", got.Text, got.IsTruncated, err, want.Text)
		}
	}
	if _, err := o.nextLine(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("behind the end comes %v", err)
	}
	if len(watched) != 14 || watched[0] != "error 0 ***" || watched[10] != "split ***" {
		t.Errorf("%d lines were watched: %.40q", len(watched), watched)
	}
}

// A container that ends is not held up by lines that nobody reads.
func TestUnreadOutput(t *testing.T) {
	o, err := newOutputCollector(Spec{PipeStdout: true})
	if err != nil {
		t.Fatal(err)
	}
	written := make(chan struct{})
	go func() {
		defer close(written)
		stdout, _ := o.writers()
		for range maxUnreadLines + 10 {
			fmt.Fprintln(stdout, "line")
		}
	}()
	o.markExited()
	<-written
	if err := o.close(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	quiet, err := newOutputCollector(Spec{PipeStdout: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := quiet.nextLine(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
