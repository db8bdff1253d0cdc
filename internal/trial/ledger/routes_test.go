package ledger

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAnOutputAtAFurtherDestinationCounts(t *testing.T) {
	for count, want := range []bool{false, true} {
		log, mail := &RouteLog{}, &Reader{LastSnapshot: Snapshot{BrokerLog: make([]history.Message, count)}}
		r := &Reader{Config: Config{Commits: &CommitLog{Route: log}}, further: []*Reader{mail}, isRefreshing: true}
		if err := r.source().beginReading(t.Context()); err != nil || log.hasOutput != want {
			t.Errorf("with %d mails, hasOutput is %v (%v)", count, log.hasOutput, err)
		}
	}
}
