package lists

import (
	"fmt"
	"strings"
)

// Count returns a number with its noun, such as "1 route" or "2 routes". The noun's plural must end in s.
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// JoinFirst joins at most limit names with commas, and counts the others, as in "a, b and 3 more".
func JoinFirst(names []string, limit int) string {
	if len(names) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
	}
	return strings.Join(names, ", ")
}
