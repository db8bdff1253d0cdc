package yamlfile

import (
	"fmt"
	"strings"
)

// SuggestName returns a hint for a misspelt name: the closest valid name, or else the list of all valid names.
func SuggestName(wrong string, names []string) string {
	if best := ClosestName(wrong, names); best != "" {
		return fmt.Sprintf("did you mean %q?", best)
	}
	return "known: " + strings.Join(names, ", ")
}

// ClosestName returns the name that differs least from the given one, or "" if none is as close as a misspelling.
func ClosestName(given string, names []string) string {
	best, distance := "", 3
	for _, name := range names {
		if d := editDistance(strings.ToLower(given), strings.ToLower(name)); d < distance && d < len(name) {
			best, distance = name, d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between a and b. If a is too long to be a misspelt name, the
// function returns a large number without computing the distance.
func editDistance(a, b string) int {
	if len(a) > 40 {
		return len(a)
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			diagonal, row[j+1] = row[j+1], min(row[j+1]+1, row[j]+1, diagonal+cost)
		}
	}
	return row[len(b)]
}
