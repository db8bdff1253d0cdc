package target

import (
	"strings"
	"testing"
)

func TestALongStackTraceLeavesItsErrorInSight(t *testing.T) {
	const frame = "\tat Shop.place(Shop.java:86)\n"
	got := formatLogTail("app.0.log", []byte("no such table\n"+strings.Repeat(frame, 100)))
	if want := "the end of its log (app.0.log):\nno such table\n" + strings.Repeat(frame, 3) + "\t...\n"; got != want {
		t.Errorf("got %q", got)
	}
}

func TestALineOfEveryLifeIsShownOnce(t *testing.T) {
	got := formatLogTail("relay.0.log", []byte("started\n"+strings.Repeat("the lock is taken\n", 21)))
	if !strings.HasSuffix(got, ":\nstarted\nthe lock is taken\n") {
		t.Errorf("got %q", got)
	}
}
