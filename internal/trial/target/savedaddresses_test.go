package target

import "testing"

func TestAStoredWebhookLeadsToTheRestoredTrial(t *testing.T) {
	newGroup := func() (*Group, string) {
		g := &Group{switchboard: &switchboard{}}
		t.Cleanup(func() { _ = g.switchboard.Close() })
		addr, err := g.switchboard.SharedAddr()
		if err != nil {
			t.Fatal(err)
		}
		return g, "http://" + addr + "/hook"
	}
	l := &Launcher{Files: newFiles(t.TempDir())}
	saver, stored := newGroup()
	restored, own := newGroup()
	_, other := newGroup()
	replacer, err := l.NewAddressReplacer(restored, l.SaveAddresses(saver))
	if err != nil {
		t.Fatal(err)
	}
	for url, want := range map[string]string{stored: own, other: other} {
		if got := replacer.Replace(url); got != want {
			t.Errorf("%s became %s, want %s", url, got, want)
		}
	}
}
