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
	// minSampleInterval is the shortest time between two samples. A shorter interval would be imprecise, because
	// the kernel counts CPU time in hundredths of a second.
	minSampleInterval = 150 * time.Millisecond
	// maxSampleAge is the age after which a sample is too old to be used.
	maxSampleAge = 2 * time.Second
	// minIdleCPUFraction is the fraction of one CPU that must be idle before one more system under test may start.
	minIdleCPUFraction = 0.15
	// bytesPerSystem is the free memory, and also the free disk space, that one more system under test needs. This
	// size is enough for a broker and three Java processes.
	bytesPerSystem = 2 << 30
)

// loadSample is one measurement of the machine's CPU time and free space.
type loadSample struct {
	takenAt time.Time
	// idleCPUSeconds is the total idle time of all CPUs. usedCPUSeconds is the CPU time that the harness's cgroup
	// has consumed.
	idleCPUSeconds, usedCPUSeconds float64
	// cpuCount is the number of CPUs that this process may use. freeBytes is the free memory or the free disk
	// space, whichever is less.
	cpuCount  int
	freeBytes uint64
}

// LoadGauge measures the machine's spare capacity. It is safe for concurrent use.
type LoadGauge struct {
	takeSample func() loadSample

	mu               sync.Mutex
	lastSample       loadSample
	spareSystemCount int
	idleTime         time.Duration
}

// NewLoadGauge returns a gauge that measures the CPUs, the memory, and the disk that contains dir.
func NewLoadGauge(dir string) *LoadGauge {
	return &LoadGauge{takeSample: func() loadSample { return takeSample(dir) }}
}

// TryReserve reports whether the machine has capacity for one more system under test. If so, that capacity counts
// as used until the gauge takes its next sample.
func (g *LoadGauge) TryReserve() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.lastSample.takenAt) >= minSampleInterval {
		now := g.takeSample()
		g.idleTime += time.Duration(idleCPUs(g.lastSample, now) * float64(min(now.takenAt.Sub(g.lastSample.takenAt), maxSampleAge)))
		g.lastSample, g.spareSystemCount = now, spareCapacity(g.lastSample, now)
	}
	g.spareSystemCount--
	return g.spareSystemCount >= 0
}

// IdleTime returns the processor time that has gone unused while callers kept asking [LoadGauge.TryReserve].
func (g *LoadGauge) IdleTime() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.idleTime
}

// spareCapacity returns how many more systems under test the machine could have run between two samples.
func spareCapacity(from, to loadSample) int {
	return min(int(idleCPUs(from, to)+1-minIdleCPUFraction), int(to.freeBytes/bytesPerSystem))
}

// idleCPUs returns 0 if the samples lie far apart. Inside a container, its CPU quota limits the result, even if the host is idle.
func idleCPUs(from, to loadSample) float64 {
	elapsed := to.takenAt.Sub(from.takenAt)
	if elapsed > maxSampleAge {
		return 0
	}
	unusedQuota := float64(to.cpuCount) - (to.usedCPUSeconds-from.usedCPUSeconds)/elapsed.Seconds()
	return max(0, min((to.idleCPUSeconds-from.idleCPUSeconds)/elapsed.Seconds(), unusedQuota))
}

// takeSample measures the machine's load. If the operating system does not provide the numbers, the sample shows
// no free capacity.
func takeSample(dir string) loadSample {
	r := loadSample{takenAt: time.Now(), cpuCount: runtime.GOMAXPROCS(0)}
	times, errTimes := cpu.Times(false)
	memory, errMemory := mem.VirtualMemory()
	var files unix.Statfs_t
	if errTimes != nil || len(times) == 0 || errMemory != nil || unix.Statfs(dir, &files) != nil {
		return r
	}
	r.idleCPUSeconds, r.usedCPUSeconds = times[0].Idle, times[0].User+times[0].System
	r.freeBytes = min(memory.Available, uint64(files.Bsize)*files.Bavail)
	r.applyCgroupLimits(os.DirFS("/sys/fs/cgroup"))
	return r
}
