package trial

import (
	"strings"
	"testing"
)

func TestALongStackTraceLeavesItsErrorInSight(t *testing.T) {
	const frame = "\tat Shop.place(Shop.java:86)\n"
	got := shown("app.0.log", []byte("no such table\n"+strings.Repeat(frame, 100)))
	if want := "the end of its log (app.0.log):\nno such table\n" + strings.Repeat(frame, 3) + "\t...\n"; got != want {
		t.Errorf("got %q", got)
	}
}
