package fileopens

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// Counter is not safe for concurrent use. A nil Counter counts nothing.
type Counter struct{ fd int }

// Watch returns nil if there are no paths, or if the kernel has no watch left. It passes over a file that is missing.
func Watch(paths []string) *Counter {
	if len(paths) == 0 {
		return nil
	}
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil
	}
	for _, path := range paths {
		// The kernel merges equal events that follow each other, so the closes have to stand between the opens.
		_, _ = unix.InotifyAddWatch(fd, path, unix.IN_OPEN|unix.IN_CLOSE_NOWRITE)
	}
	return &Counter{fd}
}

// Take returns how often the most used file was opened since the last call.
func (c *Counter) Take() (most int) {
	if c == nil {
		return 0
	}
	countByWatch, buffer := map[uint32]int{}, make([]byte, 256*unix.SizeofInotifyEvent)
	for {
		n, err := unix.Read(c.fd, buffer)
		if err != nil {
			return most
		}
		for events := buffer[:n]; len(events) >= unix.SizeofInotifyEvent; {
			watch, mask, nameLength := binary.NativeEndian.Uint32(events), binary.NativeEndian.Uint32(events[4:]), binary.NativeEndian.Uint32(events[12:])
			if mask&unix.IN_OPEN != 0 {
				countByWatch[watch]++
				most = max(most, countByWatch[watch])
			}
			events = events[unix.SizeofInotifyEvent+int(nameLength):]
		}
	}
}

// Close ends the counting.
func (c *Counter) Close() {
	if c != nil {
		_ = unix.Close(c.fd) // nothing was written
	}
}
