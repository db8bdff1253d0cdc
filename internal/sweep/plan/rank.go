package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// These are the ranks of cells, starting with the rank that is most likely to show a bug. A rank depends only on
// the network traffic, and not on the target's code. The first rank finds dual-write bugs.
const (
	rankKillBetweenEffects   = iota // a kill after a change in Postgres and before the next change in the broker, or the reverse
	rankKillAtTxEnd                 // a kill at the end of a transaction
	rankLateCommit                  // a late commit between two statements of a relay
	rankKillWithLostMessages        // a kill that loses messages in flight
	rankUnknownOutcome              // a connection that breaks during a change, so the client cannot know whether the change happened
	rankOtherKill
	rankOtherBreak
	rankLingeringKill // a kill after which the process's Postgres backends stay alive
	rankOmitted       // a cell that exists only with [Options.IncludeOmitted]
)

// These ranks come before all others. Only [withSuspectsFirst] gives them.
const (
	rankSuspect = rankLikely - 1             // the fault-free run shows the steps of a hop in an unsafe order
	rankLikely  = rankKillBetweenEffects - 1 // the hop is safe only if some timer repairs it
)

// rankRefusal is the rank of a refusal. Like a connection that breaks during a change, it tests how a role handles an error.
const rankRefusal = rankUnknownOutcome

// SortByRank sorts cells by rank, and keeps the order of cells with the same rank.
func SortByRank(cells []Cell) {
	slices.SortStableFunc(cells, func(a, b Cell) int { return a.Rank - b.Rank })
}

// promoteFailedPublish makes the cut before the first publish the last of the likeliest cells. Few cells show as many of
// the known bugs, and its second faults can begin only after it. The cells must be sorted by rank, and stay so.
func promoteFailedPublish(cells []Cell) {
	if i := slices.IndexFunc(cells, isFailedFirstPublish); i >= LikeliestCells {
		cut := cells[i]
		cut.Rank = cells[LikeliestCells-2].Rank
		copy(cells[LikeliestCells:i+1], cells[LikeliestCells-1:i])
		cells[LikeliestCells-1] = cut
	}
}

// isFailedFirstPublish reports whether the cell is a short cut before the first publish of the stepwise run.
func isFailedFirstPublish(c Cell) bool {
	p := c.Fault.At
	return c.RunName == RunStepwise && c.CatalogueRowName == "" && c.Fault.Do == faults.Cut && label.KindOf(p.Label) == label.KindPublish && p.N == 1 && p.Moment == faults.Before
}

// rankOfKill returns the rank of a kill just after exchange e. The argument later holds the exchanges that follow
// e.
func rankOfKill(e *history.Exchange, later history.Exchanges) int {
	if e.CommitsUnmarkedEffect {
		return rankKillBetweenEffects
	}
	if e.HasVisibleEffect() {
		next := later.First(func(x *history.Exchange) bool { return x.Link.Instance == e.Link.Instance && x.HasVisibleEffect() })
		if next != nil && next.Link.Server != e.Link.Server {
			return rankKillBetweenEffects
		}
	}
	if e.IsWork() && e.EndsTx() {
		return rankKillAtTxEnd
	}
	return rankOtherKill
}

// rankOfConnectionBreak returns the rank of a cell that breaks a connection at a moment of an exchange.
func rankOfConnectionBreak(e *history.Exchange, m faults.Moment) int {
	decidesOutcome := e.Server() == faults.Broker || e.EndsTx()
	if e.HasVisibleEffect() && m != faults.After && decidesOutcome {
		return rankUnknownOutcome
	}
	return rankOtherBreak
}

// rankOfKillWithDroppedMessage returns the rank of a kill just after exchange e that also loses a message in flight. If e and the
// lost message change different servers, the kill gets the highest priority.
func rankOfKillWithDroppedMessage(e, lost *history.Exchange) int {
	if e.HasVisibleEffect() && lost.HasVisibleEffect() && e.Link.Server != lost.Link.Server {
		return rankKillBetweenEffects
	}
	return rankKillWithLostMessages
}
