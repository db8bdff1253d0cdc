package wire

import (
	"slices"
	"testing"
)

func TestALinkIsHeldOnlyAtRest(t *testing.T) {
	s, tr := serve(t), newTrial(t)
	c, other := dial(t, tr.link(relay0, s)), dial(t, tr.link(relay1, s))
	other.send("claim|silent")
	s.until("the request has arrived", func() bool { return len(s.got) == 1 })
	if tr.HoldLinkAtRest(relay1) {
		t.Error("a link with an open request is held")
	}
	c.ask("begin", "claim|idle")
	if tr.HoldLinkAtRest(relay0) {
		t.Error("a link with an open transaction is held")
	}
	c.ask("commit")
	if !tr.HoldLinkAtRest(relay0) {
		t.Fatal("a link at rest is not held")
	}
	c.send("poll")
	tr.kept(relay0, len(pack("poll")))
	if slices.Contains(s.texts(), "poll") {
		t.Error("a request has passed the held link")
	}
	tr.ReleaseLink(relay0)
	c.want("+")
}

func TestADroppedLinkLosesWhatItHeld(t *testing.T) {
	s, tr := serve(t), newTrial(t)
	address := tr.link(relay0, s)
	c := dial(t, address)
	tr.DropHeldLink(relay0)
	c.ask("first") // the link was not held
	tr.HoldLinkAtRest(relay0)
	c.send("claim")
	tr.kept(relay0, len(pack("claim")))
	tr.DropHeldLink(relay0)
	c.ended()
	dial(t, address).ask("second")
	if got := s.texts(); !slices.Equal(got, []string{"first", "second"}) {
		t.Errorf("the server got %v", got)
	}
}
