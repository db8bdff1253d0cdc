//go:build !linux

package stack

import "os"

// TempDir returns the parent folder for the servers' data.
func TempDir() string { return os.TempDir() }
