//go:build !linux

package stack

import "os"

// TempDir returns the parent folder for a stack.
func TempDir() string { return os.TempDir() }
