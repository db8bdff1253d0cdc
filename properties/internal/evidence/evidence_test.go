package evidence

import (
	"fmt"
	"strings"
	"testing"
)

func TestShortenKeepsTheLinesNearTheImportantOnes(t *testing.T) {
	lines := timeline{}
	for i := range 10 {
		lines[i*5] = fmt.Sprint(i)
	}
	for _, c := range []struct {
		important []int
		limit     int
		want      string
	}{
		{[]int{10}, 10, "0 1 2 3 4 5 6 7 8 9"},
		{[]int{10, 15}, 4, "(1) 1 2 3 4 (5)"},
		{[]int{0, 45}, 4, "0 1 (6) 8 9"},
	} {
		text := strings.Join(lines.shorten(c.important, c.limit), " ")
		if got := strings.ReplaceAll(text, " lines left out; the history has them", ""); got != c.want {
			t.Errorf("important %v, %d lines: %q, want %q", c.important, c.limit, got, c.want)
		}
	}
}
