package goclock

import (
	"bytes"
	"debug/elf"
	"io"
	"slices"
	"strings"
)

// IsBuiltWithOverlay reports whether the program at a path has the edited runtime. Go's build information does not say so,
// but even a stripped program has the names of its functions.
func IsBuiltWithOverlay(path string) bool {
	const searchedBytes = 1 << 20 // the runtime's names come first, and take a small part of this
	file, err := elf.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	i := slices.IndexFunc(file.Sections, func(s *elf.Section) bool { return strings.HasSuffix(s.Name, ".gopclntab") })
	if i < 0 {
		return false
	}
	names, err := io.ReadAll(io.LimitReader(file.Sections[i].Open(), searchedBytes))
	return err == nil && bytes.Contains(names, []byte("runtime.sharedClockMap\x00"))
}
