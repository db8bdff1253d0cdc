package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAnUpdateKeepsWhatTheUserSaysAboutALog(t *testing.T) {
	of := func(lines ...string) manifest.Footprint {
		return manifest.FootprintOf(manifest.Consumer{Effects: lines})
	}
	seen, listed := of("insert lines x3", "ignore journal", "insert audit", "insert mails"), of("insert lines x2", "insert journal", "ignore audit", "insert gone")
	if got := withChoicesOfLogs(seen, listed).String(); got != "[insert lines x3, insert journal, ignore audit, insert mails]" {
		t.Errorf("got %s", got)
	}
}
