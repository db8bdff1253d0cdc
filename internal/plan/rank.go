package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// The ranks, likeliest first. They depend only on the wire and not on the target. The first rank
// is where a dual write goes wrong.
const (
	rankBetweenEffects = iota // a kill between an effect on one server and the next effect on the other
	rankTxEnd                 // a kill at the end of a transaction
	rankLateCommit            // a late commit between two statements of a relay
	rankDrop                  // a kill that loses messages in flight
	rankUnknownOutcome        // a connection that breaks at an effect, so the client cannot know the outcome
	rankOtherKill
	rankOtherBreak
	rankLingeringKill // a kill whose backends linger
	rankOmitted       // a cell that exists only with [Options.IncludeOmitted]
)

// SortByRank sorts cells by rank, and keeps the order of cells with the same rank.
func SortByRank(cells []Cell) {
	slices.SortStableFunc(cells, func(a, b Cell) int { return a.Rank - b.Rank })
}

// rankOfKill ranks a kill just after an exchange. Later are the run's exchanges that follow it.
func rankOfKill(e traffic.Exchange, later traffic.List) int {
	if e.HasEffect() {
		next := later.First(func(x traffic.Exchange) bool { return x.Link.Instance == e.Link.Instance && x.HasEffect() })
		if next != nil && next.Link.Server != e.Link.Server {
			return rankBetweenEffects
		}
	}
	if e.IsWork() && e.EndsTx {
		return rankTxEnd
	}
	return rankOtherKill
}

// rankOfBreak ranks a connection that breaks at a moment of an exchange.
func rankOfBreak(e traffic.Exchange, m faults.Moment) int {
	if e.HasEffect() && m != faults.After && (e.Link.Server == faults.Broker || e.EndsTx) {
		return rankUnknownOutcome
	}
	return rankOtherBreak
}

// rankOfDrop ranks a kill just after an exchange that loses a message in flight. If the two are
// effects on different servers, the kill comes between effects too.
func rankOfDrop(e, lost traffic.Exchange) int {
	if e.HasEffect() && lost.HasEffect() && e.Link.Server != lost.Link.Server {
		return rankBetweenEffects
	}
	return rankDrop
}
