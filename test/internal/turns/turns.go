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

// Limiter counts the running tests of one test binary.
type Limiter struct {
	mu      sync.Mutex
	running int
	gauge   *machine.LoadGauge
}

// NewLimiter returns a limiter for this machine.
func NewLimiter() *Limiter { return &Limiter{gauge: machine.NewLoadGauge(os.TempDir())} }

// Wait blocks until the machine has room for one more test. The test calls release when it ends.
func (l *Limiter) Wait() (release func()) {
	for !l.tryStart() {
		time.Sleep(200 * time.Millisecond)
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running--
	}
}

func (l *Limiter) tryStart() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running >= runtime.GOMAXPROCS(0) && !l.gauge.TryReserve() {
		return false
	}
	l.running++
	return true
}

// DoubleParallelFlag doubles -parallel, which is then only the upper limit for a [Limiter].
func DoubleParallelFlag() error {
	flag.Parse()
	bound := flag.Lookup("test.parallel").Value
	n, err := strconv.Atoi(bound.String())
	if err != nil || n == 1 {
		return err
	}
	return bound.Set(strconv.Itoa(2 * n))
}
