package infer

import "testing"

func TestOnlyAnIDThatTheOutboxStoresNeedsNoDuplicate(t *testing.T) {
	for message, want := range map[string]bool{
		plainEvent: true,
		`shop||Event-Id=EVENT|{"order":"TOKEN","id":"EVENT"}`:      true,
		`shop||Event-Id=FRESH|{"order":"TOKEN"}`:                   false,
		`shop||Event-Id=EVENT-FRESH|{"order":"TOKEN"}`:             false,
		`shop||Event-Id=EVENT|{"order":"TOKEN","eventId":"FRESH"}`: false,
		`shop||A=b|{"order":"TOKEN","id":ROW}`:                     false,
	} {
		if k := (service{changes: usualChanges(), messages: []string{message}, noDuplicate: true}).watch().Infer(false); k.IsIDStored != want {
			t.Errorf("%s: the id %s counts as stored: %v", message, k.ID.Value, k.IsIDStored)
		}
	}
}
