package proc

import "slices"

// Families returns the given processes and, on Linux, their descendants.
func Families(pids []int) []int {
	family := slices.Clone(pids)
	for _, member := range descendants(pids...) {
		family = append(family, member.pid)
	}
	return family
}
