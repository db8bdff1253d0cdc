//go:build !linux && !darwin

package postgres

// removeSharedMemory does nothing, because the segment cannot be found on this system.
func removeSharedMemory(string) error { return nil }
