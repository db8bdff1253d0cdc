package watch

import "testing"

func TestTheLikeliestOtherPortIsTaken(t *testing.T) {
	for want, listening := range map[int][]int{8080: {5005, 8080}, 3000: {3000, 9464}, 0: {3000, 14431}} {
		if got := otherPort("14431", listening); got != want {
			t.Errorf("of %v it is %d, want %d", listening, got, want)
		}
	}
}
