package watch

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A sweeper is a process that sends or frees what a crash has left behind. It changes nothing without a fault, but a run without it
// would report a loss that production repairs.

// findSweepers adds each process that looks for work in a table of the orders.
func (in *Init) findSweepers(ctx context.Context, start starter, found *Findings) (*Findings, error) {
	isRuledOut := func(d hints.Deployed) bool { // by its start as a consumer
		return slices.Contains(in.ruledOutSweepers, string(faults.ConsumerNamed(d.Name)))
	}
	for _, d := range in.startableProcesses(isRuledOut) {
		next := in.fork()
		if !next.useAsSweeper(d, found) || ctx.Err() != nil {
			break
		}
		in.Tell(LabelRetry, fmt.Sprintf("%s (%s) may repair what a crash leaves behind: %s", d.Name, d.Source, d.Text))
		if f, err := next.startUntilSettled(ctx, start, maxStartsForProcess); err == nil && in.showsSweeper(f, found) {
			in.adopt(next)
			found = f
		}
	}
	return found, ctx.Err()
}

// useAsSweeper makes the process the relay if nothing else polls, and otherwise puts it beside a role. It reports whether it could.
func (in *Init) useAsSweeper(d hints.Deployed, found *Findings) bool {
	app := in.Draft.Manifest.App
	switch relay := in.Draft.Manifest.Relay; {
	case relay.InApp && !in.isGiven[Relay.Key()] && len(found.publisherPolls) == 0:
		in.useProposal(Relay, d.Proposal)
		in.Draft.Note(Relay.Key(), "The app publishes by itself. This process of %s looked for work in a table of its orders.", d.Source)
	case !in.doesPublisherHostSweepers() && (len(app.Start) == 0 || app.InContainer()):
		return false
	default:
		in.sweepers = append(slices.Clone(in.sweepers), d.Proposal)
	}
	return true
}

// doesPublisherHostSweepers is false for a relay that has no lasting process of the service. They then run beside the app.
func (in *Init) doesPublisherHostSweepers() bool {
	relay := in.Draft.Manifest.Relay
	return relay.Every == 0 && !relay.Debezium.IsSet()
}

func (in *Init) hostOfSweepers() (key string, _ *manifest.Process) {
	m := &in.Draft.Manifest
	if m.Relay.InApp || !in.doesPublisherHostSweepers() {
		return manifest.RoleApp, &m.App.Process
	}
	return manifest.RoleRelay, &m.Relay.Process
}

// canRunBeside is false for a process whose program may be missing in the image of the sweepers' host. It would fail unnoticed.
func (in *Init) canRunBeside(p hints.Proposal) bool {
	key, _ := in.hostOfSweepers()
	host, _ := in.processOf(key)
	return p.Image == "" || p.Image == host.Image
}

func (in *Init) startedSweepers() []hints.Proposal { return lists.Keep(in.sweepers, in.canRunBeside) }

// applySweepers writes them into the manifest.
func (in *Init) applySweepers() {
	m := &in.Draft.Manifest
	key, host := in.hostOfSweepers()
	m.App.Beside, m.Relay.Beside = nil, nil
	for i, p := range in.startedSweepers() {
		c, env := commandBeside(p), map[string]variable{}
		settings := in.withGivenSettings(p.Settings)
		in.addFromFiles(env, settings)
		maps.Copy(env, in.givenEnvByKey[""])
		c.Settings, c.Env = in.referToFiles(fmt.Sprintf("%s.beside[%d]", key, i), env, in.originsOf(p, settings))
		host.Beside = append(host.Beside, c)
		in.addBuilds(p.Build)
		in.Draft.Note(draft.Key(key+".beside"), "These processes are deployed too, and may repair what a crash leaves behind.")
	}
}

func (in *Init) showsSweeper(with, without *Findings) bool {
	for key, effects := range without.EffectsByProgram {
		if effects.AreKnown() && !with.EffectsByProgram[key].AreKnown() {
			return false
		}
	}
	polls, oldPolls, takesMessages := with.publisherPolls, without.publisherPolls, with.hasRelayReceived != without.hasRelayReceived
	if !in.doesPublisherHostSweepers() {
		polls, oldPolls, takesMessages = with.idleStatementsOfApp, without.idleStatementsOfApp, with.hasAppReceived != without.hasAppReceived
	}
	newPolls := lists.Keep(polls, func(poll uint32) bool { return !slices.Contains(oldPolls, poll) })
	// A process that makes the relay's own poll is its scheduler.
	if slices.ContainsFunc(newPolls, func(poll uint32) bool { return slices.Contains(without.publisherPolls, poll) }) {
		return false
	}
	return len(newPolls) > 0 && !takesMessages && whyShowsLess(with, without) == ""
}
