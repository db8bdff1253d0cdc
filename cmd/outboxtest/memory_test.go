package main

import "testing"

func TestTheMemoryLimitLeavesRoomForALargeHeap(t *testing.T) {
	for inUse, want := range map[int64]int64{0: usualMemoryLimit, 100 << 20: usualMemoryLimit, 280 << 20: 350 << 20, 2048 << 20: 3840 << 20} {
		if got := memoryLimitFor(inUse); got != want {
			t.Errorf("with %d bytes in use the limit is %d, want %d", inUse, got, want)
		}
	}
}
