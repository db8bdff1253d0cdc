package report

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// fitPaths leaves out middle folders of a line's paths until the line fits, as in src/.../outbox/Relay.java.
// It is for paths that are only read. A command, or a file that the user has to open, must stay whole.
func fitPaths(line string, width int) string {
	words := strings.Split(line, " ")
	for utf8.RuneCountInString(line) > width {
		paths := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return withFewerFolders(word) == word })
		if len(paths) == 0 {
			break
		}
		longest := slices.MaxFunc(paths, func(a, b string) int { return len(a) - len(b) })
		words[slices.Index(words, longest)] = withFewerFolders(longest)
		line = strings.Join(words, " ")
	}
	return line
}

// withFewerFolders returns the next shorter form of a path, or else the path. Its first and last element always stay.
func withFewerFolders(path string) string {
	elements := strings.Split(path, "/")
	for i := 2; i < len(elements); i++ {
		if short := elements[0] + "/.../" + strings.Join(elements[i:], "/"); len(short) < len(path) {
			return short
		}
	}
	return path
}

// placeLines is [PlaceLines] for the short report. The full report has the whole paths.
func (b Bug) placeLines() []string {
	lines := PlaceLines("  ", b.Places)
	for i, line := range lines {
		lines[i] = fitPaths(line, maxLineWidth)
	}
	return lines
}
