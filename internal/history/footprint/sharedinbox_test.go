package footprint

import "testing"

func TestAnEffectIsLearnedAlthoughASharedInboxHidesSomeEvents(t *testing.T) {
	const taken = "app insert inbox event_id=e2, insert mails ref=o2"
	for name, c := range map[string]struct {
		ofOthers  []string
		conflicts int
		want      string
	}{
		"another consumer came first":       {[]string{taken}, 1, "[insert notes]"},
		"they divide the events by design":  {[]string{taken}, 0, "[]"},
		"nobody has recorded the event":     {[]string{"app insert mails ref=o2"}, 1, "[]"},
		"the other one does the same work":  {[]string{"app insert inbox event_id=e2, insert notes ref=o2"}, 1, "[]"},
		"each consumer has rows of its own": {[]string{taken, "app insert inbox event_id=e1, insert mails ref=o1"}, 1, "[]"},
	} {
		r := recordOf(append([]string{"get 1", "insert inbox event_id=e1, insert notes ref=o1", "get 2"}, c.ofOthers...)...)
		if got := Learn(ExcuseTakenEvents(r, map[string]int{"inbox": c.conflicts})).String(); got != c.want {
			t.Errorf("%s: learned %s, want %s", name, got, c.want)
		}
	}
}
