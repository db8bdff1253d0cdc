// Package usercache locates what outboxtest keeps between runs.
package usercache

import (
	"fmt"
	"os"
	"path/filepath"
)

// Path returns a path in our part of the user's cache folder. It creates nothing.
func Path(elements ...string) (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the user's cache folder: %w", err)
	}
	return PathIn(dir, elements...), nil
}

// PathIn is [Path] for another cache folder than the user's.
func PathIn(dir string, elements ...string) string {
	return filepath.Join(dir, "outboxtest", filepath.Join(elements...))
}
