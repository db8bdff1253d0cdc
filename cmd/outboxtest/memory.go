package main

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// gcPercent makes collections rare while the heap is small. With the default GOGC, garbage collection took 7% of
	// the harness's time.
	gcPercent = 600
	// usualMemoryLimit is the memory at which the collector stops letting the heap grow by gcPercent.
	usualMemoryLimit = 256 << 20
	// memoryCheckInterval is how often the limit is fitted to the data in use.
	memoryCheckInterval = 250 * time.Millisecond
)

// tuneGarbageCollector trades processor time for memory in this process, unless the user has tuned the collector. Only
// the command does so: a test that imports package harness keeps its own settings.
func tuneGarbageCollector() {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	debug.SetGCPercent(gcPercent)
	go func() {
		inUse := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
		for limit := int64(0); ; time.Sleep(memoryCheckInterval) {
			metrics.Read(inUse)
			if next := memoryLimitFor(int64(inUse[0].Value.Uint64() + inUse[1].Value.Uint64())); next != limit {
				limit = next
				debug.SetMemoryLimit(limit)
			}
		}
	}()
}

// memoryLimitFor returns the soft limit for a process that has so many bytes in use. The limit grows with the histories
// in memory, because the collector would run without a pause below a limit that it cannot keep. The room for garbage
// is tight at first, and approaches the size of the heap for a very large one.
func memoryLimitFor(inUse int64) int64 {
	return max(usualMemoryLimit, inUse+max(inUse/4, inUse-usualMemoryLimit))
}
