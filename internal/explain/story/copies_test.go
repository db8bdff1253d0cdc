package story

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestWhoIsBlamedForCopiesThatDiffer(t *testing.T) {
	// Each copy is delivered, and a role then commits. The commit of the order has the position 0.
	tell := func(writer string, effects int, copies ...history.UnequalCopies) *Story {
		s := newScript().place("o1")
		for n := range effects {
			if n < 2 {
				s.publish("o1", "")
			}
			s.deliver("o1").commit(writer, "", "insert seen", "insert effects").settle("ack")
			s.commits[n+1].Position = uint64(n + 1)
		}
		s.unequalCopies = copies
		return s.applied("o1", effects).tell(properties.AppliedOnce, "billing", "")
	}
	differing := func(ids ...history.StoredID) history.UnequalCopies {
		return history.UnequalCopies{Order: "o1", EventID: "eo1", StoredIDs: ids}
	}
	a, b := history.StoredID{Value: "A", Column: "seen.id", Commit: 1}, history.StoredID{Value: "B", Column: "seen.id", Commit: 2}
	const blame, doubt = "does not recognize", "does not show whether"

	expect(t, "both ids are stored", tell(consumerDB, 2, differing(a, b)), "new-id-for-a-repeat", "stored A and B in seen.id", "!"+blame)
	expect(t, "equal copies", tell(consumerDB, 2), "repeat-applied", blame, "!differ")
	expect(t, "no id is stored", tell(consumerDB, 2, differing()), "repeat-applied", doubt, "!"+blame)
	expect(t, "one id is stored", tell(consumerDB, 2, differing(a)), "repeat-applied", doubt)
	expect(t, "the relay stores them", tell(relayDB, 2, differing(a, b)), "repeat-applied", doubt)
	expect(t, "one copy is applied twice", tell(consumerDB, 3, differing(a, b)), "repeat-applied", blame, "!"+doubt)
	expect(t, "another event", tell(consumerDB, 2, history.UnequalCopies{Order: "o2", EventID: "eo2"}), "repeat-applied", blame)
}
