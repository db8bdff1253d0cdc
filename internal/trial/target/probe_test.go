package target

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// serveStatuses starts a service that answers with each status in turn, and then always with the last.
func serveStatuses(t *testing.T, body string, statuses ...int) (port string, asked *atomic.Int32) {
	t.Helper()
	asked = &atomic.Int32{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := int(asked.Add(1))
		w.Header().Set("Location", "/healthy")
		if r.URL.Path == "/healthy" {
			n = len(statuses)
		}
		w.WriteHeader(statuses[min(n, len(statuses))-1])
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(s.Close)
	_, port, err := net.SplitHostPort(s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	return port, asked
}

// pollUntil runs the probe until the process is ready, or until the probe's last result is final.
func pollUntil(t *testing.T, p *readinessProbe, final string) (up bool, seen string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	lastResult := func() string {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.lastResult
	}
	go func() {
		for (final == "" || lastResult() != final) && wait.Sleep(ctx, time.Millisecond) == nil {
		}
		cancel()
	}()
	return p.pollUntilReady(ctx) == nil, lastResult()
}

func mustProbe(t *testing.T, r targets.Ready, port string) *readinessProbe {
	t.Helper()
	p, err := newProbe(&Instance{ReadyRule: r, Addresses: manifest.Addresses{Port: port}})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestReadyByHTTP(t *testing.T) {
	for _, c := range []struct {
		name     string
		statuses []int
		body     string
		up       bool
		seen     string
	}{
		{"at once", []int{200}, "", true, ""},
		{"any 2xx", []int{204}, "", true, ""},
		{"later", []int{503, 404, 200}, "", true, "status 404"},
		{"never", []int{503}, `{"status": "DOWN"}`, false, `status 503: "{\"status\": \"DOWN\"}"`},
		{"elsewhere", []int{302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 302, 200}, "", false, "status 302"},
		{"long", []int{500}, strings.Repeat("x", 1000), false, `status 500: "` + strings.Repeat("x", maxBodyExcerptBytes) + `"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			port, asked := serveStatuses(t, c.body, c.statuses...)
			p := mustProbe(t, targets.Ready{Get: "/health?deep=1"}, port)
			up, seen := pollUntil(t, p, map[bool]string{false: c.seen}[c.up])
			if up != c.up || seen != c.seen {
				t.Errorf("up: %v, seen %q; want %v, %q", up, seen, c.up, c.seen)
			}
			if c.up && int(asked.Load()) != len(c.statuses) {
				t.Errorf("asked %d times, want %d", asked.Load(), len(c.statuses))
			}
		})
	}
}

// freePort returns a port on which no program listens.
func freePort(t *testing.T) *Port {
	t.Helper()
	port, err := NewPortPool().Take("app.0")
	if err != nil {
		t.Fatal(err)
	}
	if err := port.FreeBeforeInstanceStart(); err != nil {
		t.Fatal(err)
	}
	return port
}

func TestReadyByAPort(t *testing.T) {
	port := freePort(t)
	for _, r := range []targets.Ready{{Port: true}, {Get: "/"}} {
		if up, seen := pollUntil(t, mustProbe(t, r, port.String()), "connection refused"); up || seen != "connection refused" {
			t.Errorf("%+v with nobody there: up: %v, seen %q", r, up, seen)
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+port.String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	if up, _ := pollUntil(t, mustProbe(t, targets.Ready{Port: true}, port.String()), ""); !up {
		t.Error("a port that takes connections is not up")
	}
	// A process that accepts the connection and never responds is not ready by HTTP.
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if mustProbe(t, targets.Ready{Get: "/"}, port.String()).pollUntilReady(ctx) == nil {
		t.Error("up without an answer")
	}
}

// Each run of a process must print the line itself.
func TestReadyByALineOfTheLog(t *testing.T) {
	r := targets.Ready{Log: `^listening on \d+$`}
	for _, stream := range []string{"", " >&2"} {
		for _, c := range []struct {
			says string
			up   bool
		}{
			{"echo starting; echo listening on 80", true},
			{"echo not listening on 80", false},
		} {
			p := mustProbe(t, r, "")
			process, err := proc.Start(t.Context(), proc.Spec{Name: "app.0", Argv: []string{"sh", "-c", "(" + c.says + ")" + stream + "; exec sleep 1000"}, OnLine: p.logLineCallback()})
			if err != nil {
				t.Fatal(err)
			}
			late := false
			ctx, cancel := context.WithCancel(t.Context())
			up := p.awaitReady(ctx, process, 500*time.Millisecond, func() { late = true; cancel() })
			cancel()
			if up != c.up || late == c.up {
				t.Errorf("%q%s: up: %v, late: %v", c.says, stream, up, late)
			}
			if err := process.Kill(); err != nil {
				t.Error(err)
			}
		}
	}
}

// The probe stops waiting when the process exits.
func TestNobodyWaitsForTheDead(t *testing.T) {
	p := mustProbe(t, targets.Ready{Log: "up"}, "")
	process, err := proc.Start(t.Context(), proc.Spec{Name: "app.0", Argv: []string{"sh", "-c", "exit 3"}, OnLine: p.logLineCallback()})
	if err != nil {
		t.Fatal(err)
	}
	if p.awaitReady(t.Context(), process, time.Hour, nil) {
		t.Error("it is up")
	}
}

func TestWhatIsWaitedFor(t *testing.T) {
	for _, c := range []struct {
		ready targets.Ready
		want  string
	}{
		{targets.Ready{Get: "/healthz"}, "a 2xx to GET /healthz on its port 80; last seen: connection refused"},
		{targets.Ready{Port: true}, "its port 80 to take connections; last seen: connection refused"},
		{targets.Ready{Log: "up"}, `a line of its log that matches "up"`},
	} {
		p := mustProbe(t, c.ready, "80")
		if c.ready.Log == "" {
			p.lastResult = "connection refused"
		}
		if got := p.String(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
	if p, err := newProbe(&Instance{}); p != nil || err != nil || p.logLineCallback() != nil {
		t.Errorf("nothing to wait for: %v, %v", p, err)
	}
}

// starving is a process that has waited for a processor all the time.
type starving struct {
	Process
	begun time.Time
}

func (starving) Done() <-chan struct{}    { return nil }
func (s starving) Starved() time.Duration { return time.Since(s.begun) }

// A process that has to wait for a processor gets more time, up to a limit.
func TestAStarvingProcessIsNotLate(t *testing.T) {
	const within = 300 * time.Millisecond
	p := mustProbe(t, targets.Ready{Log: "up"}, "")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	begin := time.Now()
	p.awaitReady(ctx, starving{begun: begin}, within, cancel)
	if took := time.Since(begin); took < maxTimeoutFactor*within {
		t.Errorf("it is late after %v, want %v at the least", took, maxTimeoutFactor*within)
	}
}
