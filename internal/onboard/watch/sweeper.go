package watch

import (
	"context"
	"fmt"
)

// An app that publishes right after its commit often has a second process, which sends what a crash has left behind. That process
// publishes nothing without a fault, but a run without it would report a loss that production repairs.

// findSweeper makes such a process the relay.
func (in *Init) findSweeper(ctx context.Context, start starter, found *Findings) (*Findings, error) {
	if !in.Draft.Manifest.Relay.InApp || in.isGiven[Relay.Key()] || found.hasPublisherPolled {
		return found, nil
	}
	for _, d := range in.startableProcesses() {
		next := in.fork()
		in.Tell("again", fmt.Sprintf("%s (%s) may send the events that the app leaves behind: %s", d.Name, d.Source, d.Text))
		next.useProposal(Relay, d.Proposal)
		next.Draft.Note(Relay.Key(), "The app publishes by itself. This process of %s looked for work in a table of its orders.", d.Source)
		if f, err := next.startUntilSettled(ctx, start, maxStartsForProcess); err == nil && showsSweeper(f, found) {
			in.adopt(next)
			return f, nil
		}
		if ctx.Err() != nil {
			break
		}
	}
	return found, ctx.Err()
}

func showsSweeper(with, without *Findings) bool {
	for key, effects := range without.EffectsByProgram {
		if effects.AreKnown() && !with.EffectsByProgram[key].AreKnown() {
			return false
		}
	}
	hasWorked := with.isComplete && with.Failure == nil && len(with.Operations.List) == len(without.Operations.List)
	return hasWorked && with.hasPublisherPolled && !with.hasRelayReceived
}
