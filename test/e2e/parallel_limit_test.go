package e2e

import (
	"flag"
	"os"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/machine"
)

// turns limits how many tests with servers run in parallel, as a sweep limits its jobs: one per processor, and
// more while the machine has capacity. A fixed limit would leave processors idle while tests wait for a proof, and
// overload them while other packages' tests run.
var turns = struct {
	sync.Mutex
	running int
	gauge   *machine.LoadGauge
}{gauge: machine.NewLoadGauge(os.TempDir())}

// doubleParallelLimit doubles -parallel, which is then only the upper limit for [turns].
func doubleParallelLimit() error {
	flag.Parse()
	bound := flag.Lookup("test.parallel").Value
	n, err := strconv.Atoi(bound.String())
	if err != nil || n == 1 {
		return err
	}
	return bound.Set(strconv.Itoa(2 * n))
}

// needsServers skips a test that starts servers under -short.
func needsServers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a server")
	}
}

// takeTurn is t.Parallel for a test that starts processes.
func takeTurn(t *testing.T) {
	t.Helper()
	needsServers(t)
	t.Parallel()
	turns.Lock()
	defer turns.Unlock()
	for turns.running >= runtime.GOMAXPROCS(0) && !turns.gauge.TryReserve() {
		turns.Unlock()
		time.Sleep(200 * time.Millisecond)
		turns.Lock()
	}
	turns.running++
	t.Cleanup(func() {
		turns.Lock()
		defer turns.Unlock()
		turns.running--
	})
}
