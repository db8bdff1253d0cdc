package outboxrow

import (
	"strings"
	"testing"
)

func TestARowWithoutANameBelongsToTheOnlyOrderOfItsTransaction(t *testing.T) {
	for _, c := range []struct{ inRow, inTransaction, want string }{
		{"", "", ""},
		{"", "o1 o1", "o1"},
		{"", "o1 o2", ""},
		{"o2", "o1 o2", "o2"},
		{"o1 o2", "o1 o2 o3", "o1 o2"},
	} {
		if got := strings.Join(Owners(strings.Fields(c.inRow), strings.Fields(c.inTransaction)), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
