// Package repository tests the repository as a whole: its imports, its public API, its links and its scripts.
package repository

import (
	"fmt"
	"os"
	"testing"
)

// TestMain runs the tests in the repository's root, so that their paths read as they do in the docs.
func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}
