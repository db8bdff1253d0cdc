package harness

import (
	"flag"
	"os"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/machine"
)

// turns lets tests with servers run side by side as a sweep does its jobs: one for each processor always, and
// more while the machine has room. A fixed number leaves processors idle while tests wait for a proof, and
// overloads them while the tests of other packages run.
var turns = struct {
	sync.Mutex
	running int
	gauge   *machine.Gauge
}{gauge: machine.NewGauge(os.TempDir())}

// widen doubles -parallel, which is then only the upper bound of the turns.
func widen() error {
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
