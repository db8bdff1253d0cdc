package history

import (
	"testing"
	"time"
)

func TestAProcessHasOnlyWaitedSinceASkipInItsOwnLife(t *testing.T) {
	eventByName := map[rune]Event{
		'S': {Process: &Process{Instance: "consumer.0", What: ProcessStarted}},
		'c': {Clock: &ClockSkip{By: time.Minute}},
		'd': {Wire: &Wire{Link: "consumer.0/broker", Label: "deliver"}},
		'o': {Wire: &Wire{Link: "consumer.1/broker", Label: "deliver"}},
	}
	for names, want := range map[string]bool{"Sc": true, "Sdco": true, "S": false, "Scd": false, "ScS": false} {
		var h []Event
		for _, name := range names {
			h = append(h, eventByName[name])
		}
		if got := HasOnlyWaitedSinceSkip(h, "consumer.0"); got != want {
			t.Errorf("%s: got %v, want %v", names, got, want)
		}
	}
}
