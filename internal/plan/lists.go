package plan

import "slices"

// firstOf is the first element of a list that is such; nil if none is.
func firstOf[T any](list []T, such func(T) bool) *T {
	if i := slices.IndexFunc(list, such); i >= 0 {
		return &list[i]
	}
	return nil
}

// appendNew appends those of the values that the list lacks.
func appendNew[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// trueFirst compares two conditions for a sort in which those come first that meet it.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
