//go:build !linux

package fileopens

// Counter counts nothing on this system.
type Counter struct{}

// Watch returns nil.
func Watch([]string) *Counter { return nil }

// Take returns 0.
func (*Counter) Take() int { return 0 }

// Close does nothing.
func (*Counter) Close() {}
