package story

// These stories are about what a team's tests have shown, so they have no trial to tell of.

// OfSplitInTests is for a change and its outbox row that have committed apart.
func OfSplitInTests() *Story { return withoutTrial(committedApart()) }

// OfEarlyMessageInTests is for a message that was sent inside an open transaction.
func OfEarlyMessageInTests() *Story { return withoutTrial(publishedUncommitted()) }

func withoutTrial(c Cause) *Story {
	return &Story{Cause: &c, Sentences: []string{}, Steps: []Step{}, Ledgers: []Account{}}
}
