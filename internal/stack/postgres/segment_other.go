//go:build !linux && !darwin

package postgres

// removeSegment does nothing, because the segment cannot be found on this system.
func removeSegment(string) error { return nil }
