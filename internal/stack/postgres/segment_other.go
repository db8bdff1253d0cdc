//go:build !linux && !darwin

package postgres

// removeSegment has nothing to do: the segment is not found here.
func removeSegment(string) error { return nil }
