// Package machine reports whether this machine has the capacity for one more system under test.
package machine

import (
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"
	"github.com/shirou/gopsutil/v4/mem"
	"golang.org/x/sys/unix"
)

const (
	// minSampleInterval is the shortest time between two samples. The kernel counts processor time in hundredths
	// of a second.
	minSampleInterval = 150 * time.Millisecond
	// maxSampleAge is the age after which a sample says nothing about the present.
	maxSampleAge = 2 * time.Second
	// minIdleShare is the share of a processor that must be idle for one more system.
	minIdleShare = 0.15
	// bytesPerSystem is the free memory and disk space that one more system needs. A broker and three roles on
	// Java fit into it.
	bytesPerSystem = 2 << 30
)

// sample is the state of the machine at one moment.
type sample struct {
	at time.Time
	// idle is the total idle time of all processors. used is the processor time that the harness's control group
	// has consumed. Both are in seconds.
	idle, used float64
	// processors is the number of processors that this process may use. free is the free memory or the free disk
	// space in bytes, whichever is less.
	processors int
	free       uint64
}

// Gauge measures the machine's spare capacity. It is safe for concurrent use.
type Gauge struct {
	takeSample func() sample

	mu       sync.Mutex
	last     sample
	capacity int
}

// NewGauge returns a gauge for systems that keep their files in dir.
func NewGauge(dir string) *Gauge { return &Gauge{takeSample: func() sample { return takeSample(dir) }} }

// TryReserve reports whether there is capacity for one more system. That capacity then counts as used until the
// next sample.
func (g *Gauge) TryReserve() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.last.at) >= minSampleInterval {
		now := g.takeSample()
		g.last, g.capacity = now, spareCapacity(g.last, now)
	}
	g.capacity--
	return g.capacity >= 0
}

// spareCapacity returns how many more systems would have fitted between two samples. A container with a quota has
// no capacity beyond that quota, however idle its host is.
func spareCapacity(from, to sample) int {
	elapsed := to.at.Sub(from.at)
	if elapsed > maxSampleAge {
		return 0
	}
	idle := min((to.idle-from.idle)/elapsed.Seconds(), float64(to.processors)-(to.used-from.used)/elapsed.Seconds())
	return min(int(idle+1-minIdleShare), int(to.free/bytesPerSystem))
}

// takeSample reports no capacity if the system does not provide the numbers.
func takeSample(dir string) sample {
	r := sample{at: time.Now(), processors: runtime.GOMAXPROCS(0)}
	times, errTimes := cpu.Times(false)
	memory, errMemory := mem.VirtualMemory()
	var files unix.Statfs_t
	if errTimes != nil || len(times) == 0 || errMemory != nil || unix.Statfs(dir, &files) != nil {
		return r
	}
	r.idle, r.used = times[0].Idle, times[0].User+times[0].System
	r.free = min(memory.Available, uint64(files.Bsize)*files.Bavail)
	r.applyCgroupLimits(os.DirFS("/sys/fs/cgroup"))
	return r
}
