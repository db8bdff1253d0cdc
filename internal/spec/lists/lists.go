// Package lists has the operations on slices that several layers need and the standard library lacks, and puts lists into words.
package lists

import "slices"

// Keep returns a new list of the elements that match. It is nil only if the given list is.
func Keep[L ~[]T, T any](list L, matches func(T) bool) L {
	kept := list[:0:0]
	for _, x := range list {
		if matches(x) {
			kept = append(kept, x)
		}
	}
	return kept
}

// TrueFirst compares two booleans for a sort in which true comes before false.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// AppendNew appends the value unless the list has it.
func AppendNew[L ~[]T, T comparable](list L, value T) L {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}

// Map returns the result of a function for each element.
func Map[T, R any](list []T, convert func(T) R) []R {
	results := make([]R, len(list))
	for i, x := range list {
		results[i] = convert(x)
	}
	return results
}
