package machine

import (
	"fmt"
	"io/fs"
)

// applyCgroupLimits restricts a sample to the container's control group, of version 2 or 1. Cached files count as
// used memory, so any error leads to fewer systems.
func (r *sample) applyCgroupLimits(group fs.FS) {
	number := func(file, format string) (n uint64, ok bool) {
		text, err := fs.ReadFile(group, file)
		if err == nil {
			_, err = fmt.Sscanf(string(text), format, &n)
		}
		return n, err == nil
	}
	if used, ok := number("cpu.stat", "usage_usec %d"); ok {
		r.used = float64(used) / 1e6
	} else if used, ok := number("cpuacct/cpuacct.usage", "%d"); ok {
		r.used = float64(used) / 1e9
	}
	for limit, usage := range map[string]string{"memory.max": "memory.current", "memory/memory.limit_in_bytes": "memory/memory.usage_in_bytes"} {
		if limitBytes, limited := number(limit, "%d"); limited {
			used, _ := number(usage, "%d")
			r.free = min(r.free, limitBytes-min(limitBytes, used))
		}
	}
}
