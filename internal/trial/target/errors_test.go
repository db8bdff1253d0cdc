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

func TestAnErrorQuotesACauseThatTheEndOfTheLogLacks(t *testing.T) {
	log := "\x1b[31mKeyError: 'JWT_KEY'\x1b[0m\n" + strings.Repeat("\x1b[32mINFO\x1b[0m closing a pool\nINFO closed\n", 200)
	e := (&TargetError{Instance: "app.0", What: "exited"}).withLog(newProcessLog("app.0.log", log))
	if got := e.Error(); !strings.HasPrefix(got, "app.0 exited; its log says: KeyError: 'JWT_KEY'; the end of") || strings.Contains(got, "\x1b") || strings.Contains(e.Log, "JWT") {
		t.Errorf("the error is %q", got)
	}
}
