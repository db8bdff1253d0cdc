package lists

import "testing"

func TestWordsForLists(t *testing.T) {
	names := []string{"a", "b", "c"}
	for _, c := range []struct{ got, want string }{
		{Count(0, "route"), "0 routes"},
		{Count(1, "route"), "1 route"},
		{JoinFirst(names, 3), "a, b, c"},
		{JoinFirst(names, 2), "a, b and 1 more"},
		{JoinFirst(nil, 2), ""},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
