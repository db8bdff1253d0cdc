package report

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

func TestTheCrashesOfShardsAreAddedUp(t *testing.T) {
	late := properties.Note{Text: "An event was late.", Outcome: properties.Late}
	for exitsOfSecond, want := range map[int]string{
		2: "relay.0 crashes whenever its broker connection breaks: it exited after all 4 breaks.",
		0: "relay.0 exited after 2 of 4 breaks of its broker connection.",
	} {
		parts := shards()
		for i, exits := range []int{2, exitsOfSecond} {
			parts[i].Crashes = Crashes{{Instance: "relay.0", Server: faults.Broker, Breaks: 2, Exits: exits}}
			parts[i].Notes = append(parts[i].Crashes.Notes(), late)
		}
		joined, err := Merge(parts, []string{"a", "b"})
		if err != nil || !slices.Equal(joined.Notes, []properties.Note{late, {Text: want}}) {
			t.Errorf("the notes are %v, want %q: %v", joined.Notes, want, err)
		}
	}
}
