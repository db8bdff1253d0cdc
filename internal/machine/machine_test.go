package machine

import (
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

func TestRoomTakesIdleProcessorsAndMemory(t *testing.T) {
	const plenty = 64 << 30
	for name, c := range map[string]struct {
		after time.Duration
		then  sample
		want  int
	}{
		"idle":                        {time.Second, sample{idle: 3.9, used: 0.1, processors: 4, free: plenty}, 4},
		"half a processor is idle":    {time.Second, sample{idle: 0.5, used: 1.5, processors: 2, free: plenty}, 1},
		"busy with others' work":      {time.Second, sample{idle: 0.1, used: 0.1, processors: 2, free: plenty}, 0},
		"a quota on an idle host":     {time.Second, sample{idle: 62, used: 2, processors: 2, free: plenty}, 0},
		"little memory":               {time.Second, sample{idle: 2, processors: 2, free: 1 << 30}, 0},
		"idle, but nobody knows when": {time.Minute, sample{idle: 100, processors: 2, free: plenty}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := &Gauge{last: sample{at: time.Now()}, takeSample: func() sample { return c.then }}
			time.Sleep(c.after)
			c.then.at = time.Now()
			got := 0
			for g.TryReserve() {
				got++
			}
			if got != c.want {
				t.Errorf("%s: room for %d, want %d", name, got, c.want)
			}
		})
	}
}

func TestAControlGroupNarrowsAReading(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  sample
	}{
		"none":      {nil, sample{used: 9, free: 1000}},
		"no limit":  {map[string]string{"memory.max": "max\n", "memory.current": "5\n"}, sample{used: 9, free: 1000}},
		"version 2": {map[string]string{"cpu.stat": "usage_usec 2000000\nuser_usec 1\n", "memory.max": "500\n", "memory.current": "200\n"}, sample{used: 2, free: 300}},
		"version 1, over its limit": {
			map[string]string{"cpuacct/cpuacct.usage": "3000000000\n", "memory/memory.limit_in_bytes": "500\n", "memory/memory.usage_in_bytes": "600\n"}, sample{used: 3},
		},
	} {
		group := fstest.MapFS{}
		for file, text := range c.files {
			group[file] = &fstest.MapFile{Data: []byte(text)}
		}
		got := sample{used: 9, free: 1000}
		if got.applyCgroupLimits(group); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAFolderThatIsNotThereHasNoRoom(t *testing.T) {
	dir := t.TempDir()
	if here, nowhere := takeSample(dir), takeSample(dir+"/none"); here.idle == 0 || nowhere.free != 0 {
		t.Errorf("here %+v, nowhere %+v", here, nowhere)
	}
}
