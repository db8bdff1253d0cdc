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
		then  loadSample
		want  int
	}{
		"idle":                        {time.Second, loadSample{idleCPUSeconds: 3.9, usedCPUSeconds: 0.1, cpuCount: 4, freeBytes: plenty}, 4},
		"half a processor is idle":    {time.Second, loadSample{idleCPUSeconds: 0.5, usedCPUSeconds: 1.5, cpuCount: 2, freeBytes: plenty}, 1},
		"busy with others' work":      {time.Second, loadSample{idleCPUSeconds: 0.1, usedCPUSeconds: 0.1, cpuCount: 2, freeBytes: plenty}, 0},
		"a quota on an idle host":     {time.Second, loadSample{idleCPUSeconds: 62, usedCPUSeconds: 2, cpuCount: 2, freeBytes: plenty}, 0},
		"little memory":               {time.Second, loadSample{idleCPUSeconds: 2, cpuCount: 2, freeBytes: 1 << 30}, 0},
		"idle, but nobody knows when": {time.Minute, loadSample{idleCPUSeconds: 100, cpuCount: 2, freeBytes: plenty}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := &LoadGauge{lastSample: loadSample{takenAt: time.Now()}, takeSample: func() loadSample { return c.then }}
			time.Sleep(c.after)
			c.then.takenAt = time.Now()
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
		want  loadSample
	}{
		"none":      {nil, loadSample{usedCPUSeconds: 9, freeBytes: 1000}},
		"no limit":  {map[string]string{"memory.max": "max\n", "memory.current": "5\n"}, loadSample{usedCPUSeconds: 9, freeBytes: 1000}},
		"version 2": {map[string]string{"cpu.stat": "usage_usec 2000000\nuser_usec 1\n", "memory.max": "500\n", "memory.current": "200\n"}, loadSample{usedCPUSeconds: 2, freeBytes: 300}},
		"version 1, over its limit": {
			map[string]string{"cpuacct/cpuacct.usage": "3000000000\n", "memory/memory.limit_in_bytes": "500\n", "memory/memory.usage_in_bytes": "600\n"}, loadSample{usedCPUSeconds: 3},
		},
	} {
		group := fstest.MapFS{}
		for file, text := range c.files {
			group[file] = &fstest.MapFile{Data: []byte(text)}
		}
		got := loadSample{usedCPUSeconds: 9, freeBytes: 1000}
		if got.applyCgroupLimits(group); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAFolderThatIsNotThereHasNoRoom(t *testing.T) {
	dir := t.TempDir()
	if here, nowhere := takeSample(dir), takeSample(dir+"/none"); here.idleCPUSeconds == 0 || nowhere.freeBytes != 0 {
		t.Errorf("here %+v, nowhere %+v", here, nowhere)
	}
}
