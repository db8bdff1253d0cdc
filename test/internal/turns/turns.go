// Package turns limits how many tests with servers run in parallel, as a sweep limits its jobs: one per processor, and
// more while the machine has capacity. A fixed limit would leave processors idle while tests wait for a proof, and
// overload them while other packages' tests run.
package turns

import (
	"flag"
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/machine"
)

// limiter counts the running tests of one test binary.
type limiter struct {
	mu      sync.Mutex
	running int
	gauge   *machine.LoadGauge
}

//nolint:gochecknoglobals // all tests of a binary share one machine
var sharedLimiter = sync.OnceValue(func() *limiter { return &limiter{gauge: machine.NewLoadGauge(os.TempDir())} })

// Test is what this package needs of a *testing.T.
type Test interface {
	Helper()
	Skip(args ...any)
	Parallel()
	Cleanup(func())
}

// NeedServers skips a test that starts servers under -short.
func NeedServers(t Test) {
	t.Helper()
	if flag.Lookup("test.short").Value.String() == "true" {
		t.Skip("needs a server")
	}
}

// Take is t.Parallel for a test that starts servers.
func Take(t Test) {
	t.Helper()
	NeedServers(t)
	t.Parallel()
	t.Cleanup(Wait())
}

// Wait blocks until the machine has room for one more test. The test calls release when it ends.
func Wait() (release func()) {
	l := sharedLimiter()
	for !l.tryStart() {
		time.Sleep(200 * time.Millisecond)
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running--
	}
}

func (l *limiter) tryStart() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running >= runtime.GOMAXPROCS(0) && !l.gauge.TryReserve() {
		return false
	}
	l.running++
	return true
}

// DoubleParallelFlag doubles -parallel, which is then only the upper limit for [Wait].
func DoubleParallelFlag() error {
	flag.Parse()
	bound := flag.Lookup("test.parallel").Value
	n, err := strconv.Atoi(bound.String())
	if err != nil || n == 1 {
		return err
	}
	return bound.Set(strconv.Itoa(2 * n))
}
