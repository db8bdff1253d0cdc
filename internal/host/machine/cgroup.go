package machine

import (
	"fmt"
	"io/fs"
)

// applyCgroupLimits corrects a sample with the CPU usage and the memory limit of the container's cgroup (version 1
// or 2). Cached files count as used memory, so the estimate of the free memory is too low rather than too high.
func (r *loadSample) applyCgroupLimits(group fs.FS) {
	number := func(file, format string) (n uint64, ok bool) {
		text, err := fs.ReadFile(group, file)
		if err == nil {
			_, err = fmt.Sscanf(string(text), format, &n)
		}
		return n, err == nil
	}
	if used, ok := number("cpu.stat", "usage_usec %d"); ok {
		r.usedCPUSeconds = float64(used) / 1e6
	} else if used, ok := number("cpuacct/cpuacct.usage", "%d"); ok {
		r.usedCPUSeconds = float64(used) / 1e9
	}
	for limit, usage := range map[string]string{"memory.max": "memory.current", "memory/memory.limit_in_bytes": "memory/memory.usage_in_bytes"} {
		if limitBytes, limited := number(limit, "%d"); limited {
			used, _ := number(usage, "%d")
			r.freeBytes = min(r.freeBytes, limitBytes-min(limitBytes, used))
		}
	}
}
