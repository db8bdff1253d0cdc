package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds out what the other processes of the compose file and the Procfile do. Each is tried on a copy of the draft,
// so that one which does not work changes nothing.

const notStartedKey draft.Key = "not-started"

// maxTriedProcesses and maxStartsForProcess limit the time for a folder with many services.
const maxTriedProcesses, maxStartsForProcess = 8, 6

// otherProcesses returns the deployed processes that the draft does not start.
func (in *Init) otherProcesses() []hints.Deployed {
	in.useGivenBinaries()
	defer in.useRebuiltBinaries()
	relay, _ := in.processOf(manifest.RoleRelay)
	running := append([]hints.Proposal{in.app(), relay, in.deployedFormOfApp()}, in.startedSweepers()...)
	// A command that no file has is the user's way to start the likeliest process.
	if in.app().Text == "" && len(in.Folder.Starts) > 0 {
		running[0] = in.Folder.Starts[0]
	}
	if relays, isClear := in.Folder.RelaysOf(running[0]); isClear && in.hasUnknownRelay() {
		running[1] = relays[0]
	}
	for _, c := range manifest.StartedConsumers(in.Draft.Manifest) {
		p, _ := in.processOf(c.Key)
		running = append(running, p)
	}
	return slices.DeleteFunc(slices.Clone(in.Folder.Deployed), func(d hints.Deployed) bool { return slices.ContainsFunc(running, d.Is) })
}

// deployedFormOfApp returns the service that adds flags to the app's command and publishes its port, if none has the command itself.
func (in *Init) deployedFormOfApp() hints.Proposal {
	app, command := in.app(), strings.Join(in.Draft.Manifest.App.Start, " ")
	if app.Text == "" || slices.ContainsFunc(in.Folder.Deployed, func(d hints.Deployed) bool { return d.Is(app) }) {
		return hints.Proposal{}
	}
	for _, d := range in.Folder.Deployed {
		if strings.HasPrefix(d.Text, command+" -") && d.PublishedPort != 0 && d.PublishedPort == in.appPort() {
			return d.Proposal
		}
	}
	return hints.Proposal{}
}

// hasUnknownRelay reports whether the relay has a command that no file has.
func (in *Init) hasUnknownRelay() bool {
	relay, _ := in.processOf(manifest.RoleRelay)
	return relay.Text == "" && len(in.Draft.Manifest.Relay.Start) > 0
}

// whyNotStartable returns "" if init may start the process.
func (in *Init) whyNotStartable(d hints.Deployed) string {
	switch {
	case d.Text == "":
		return "init found no local command for it"
	case d.IsTool:
		return "it seems to be a tool for development"
	case !d.RunsWith(in.app()) && !d.RunsWith(in.proposedRelay):
		return d.WhyInactive()
	case !in.Draft.Manifest.Isolate:
		return "init tries it only in isolation, so give it with --consumer or --relay"
	}
	return ""
}

// whyNoConsumer returns "" if init may try the process as a consumer.
func (in *Init) whyNoConsumer(d hints.Deployed) string {
	switch {
	case in.isGiven[Consumer.Key()]: // it may be one of them, and would then take away its messages
		return "no --consumer has its command"
	case in.destination().IsAbsent, in.destination().IsFinal:
		return "the events go to no broker that it could subscribe to"
	}
	return in.whyNotStartable(d)
}

// possibleRelays returns the processes that no name shows to be the relay.
func (in *Init) possibleRelays() []hints.Deployed {
	if in.isGiven[Relay.Key()] {
		return nil
	}
	return in.startableProcesses(func(d hints.Deployed) bool { return slices.ContainsFunc(in.Folder.Relays, d.Is) })
}

func (in *Init) startableProcesses(isLeftOut func(hints.Deployed) bool) []hints.Deployed {
	list := slices.DeleteFunc(in.otherProcesses(), func(d hints.Deployed) bool { return in.whyNotStartable(d) != "" || isLeftOut(d) })
	return list[:min(len(list), maxTriedProcesses)]
}

// findRelay tries the other processes if nothing has published the events, and then asks the user.
func (in *Init) findRelay(ctx context.Context, start starter, found *Findings) (*Findings, error) {
	mayBeWrongRelay := found.FailedProgram == manifest.RoleRelay && !found.hasRelayPublished
	if found.LacksTables || !found.IsUnpolled && !mayBeWrongRelay {
		return found, nil
	}
	for _, d := range in.possibleRelays() {
		next := in.fork()
		in.Tell(LabelRetry, next.useAsRelay(d.Proposal))
		if f, err := next.startUntilSettled(ctx, start, maxStartsForProcess); err == nil && showsRelay(f) {
			in.adopt(next)
			return f, nil
		}
		if found.LogsDir = ""; ctx.Err() != nil { // that start has replaced the logs
			return found, ctx.Err()
		}
	}
	if !found.IsUnpolled || in.isGiven[Relay.Key()] {
		return found, nil
	}
	why, err := in.ask(ctx, Relay)
	if why == "" {
		return found, err
	}
	in.Tell(LabelRetry, why)
	return in.startUntilSettled(ctx, start, maxStarts)
}

// showsRelay reports whether the relay has published the events, or has run their handlers.
func showsRelay(f *Findings) bool {
	hasRunHandlers := f.Failure == nil && f.Handlers.AreKnown() && !f.isComplete
	return f.hasRelayPublished || hasRunHandlers
}

// findConsumers adds each process that has an effect for the events to a draft that works. It ends at one that fails on the events.
func (in *Init) findConsumers(ctx context.Context, start starter, found *Findings) (*Findings, error) {
	isRelay := func(d hints.Deployed) bool { return found.isRelayOnlySubscriber && d.Is(in.proposedRelay) }
	if found.hasRelayReceived && in.hasUnknownRelay() { // a second copy of that process would take away its messages
		return found, nil
	}
	triedCount := 0
	for _, d := range in.Folder.Deployed {
		isOther := slices.ContainsFunc(in.otherProcesses(), func(other hints.Deployed) bool { return other.Name == d.Name })
		if !isOther && !isRelay(d) || in.whyNoConsumer(d) != "" {
			continue
		}
		if triedCount++; triedCount > maxTriedProcesses || ctx.Err() != nil || found.Failure != nil {
			break
		}
		in.Tell(LabelRetry, fmt.Sprintf("%s (%s) may consume the events: %s", d.Name, d.Source, d.Text))
		next := in.fork()
		if isRelay(d) {
			next.useProposal(Relay, hints.Proposal{})
		}
		next.useAsConsumer(d)
		found, in.whyLeftOutByName[d.Name] = in.adoptUnlessWorse(ctx, start, next, found)
	}
	return found, ctx.Err()
}

// adoptUnlessWorse starts a fork with one more consumer. It returns the findings that count from now on, and why it has dropped the fork.
func (in *Init) adoptUnlessWorse(ctx context.Context, start starter, next *Init, found *Findings) (_ *Findings, whyNot string) {
	f, err := next.startUntilSettled(ctx, start, maxStartsForProcess)
	if err != nil {
		in.ruledOutSweepers = append(in.ruledOutSweepers, next.triedConsumer)
		return found, "it could not be tried: " + err.Error()
	}
	if why := whyWorse(f, found, next.triedConsumer); why != "" && !f.failsOnEvents(next.triedConsumer) {
		if onlyPolls := f.lacksSubscription && f.hasConsumerPolled; !onlyPolls {
			in.ruledOutSweepers = append(in.ruledOutSweepers, next.triedConsumer)
		}
		return found, why
	}
	in.adopt(next)
	return f, ""
}

func (in *Init) addNamedConsumer(name string, c manifest.Consumer) {
	m := &in.Draft.Manifest
	if m.Consumers == nil {
		m.Consumers = map[string]manifest.Consumer{}
	}
	m.Consumers[name], in.triedConsumer = c, string(faults.ConsumerNamed(name))
}

func (in *Init) useAsConsumer(d hints.Deployed) {
	in.addNamedConsumer(d.Name, manifest.Consumer{Process: manifest.Process{Start: slices.Clone(d.Command), Dir: d.Dir}})
	in.proposedConsumers[in.triedConsumer] = d.Proposal
	for _, text := range in.givenSchemasByProcess[d.Name] {
		c, _, _ := in.cutConsumer(d.Name + ":")
		_ = in.setConsumerSchema(c, text) // keepSchemaFor has checked it
	}
	in.Draft.Note(draft.Key(in.triedConsumer), "This process of %s subscribed to the events.", d.Source)
}

// whyWorse returns "" if the start with one more consumer has shown its effects, and all that the start without it had shown.
func whyWorse(with, without *Findings, key string) string {
	switch {
	case with.lacksSubscription:
		return "it subscribed to nothing"
	case with.blurredGuest != "":
		return "init could not tell its work from the relay's"
	case with.sharesSubscription:
		return "with it, a consumer got only some events of a type"
	case with.isComplete && !with.EffectsByProgram[key].AreKnown():
		return "init saw no effect of it for each event"
	}
	return whyShowsLess(with, without)
}

// whyShowsLess returns "" if the start with one more process has shown all that the start without it had shown.
func whyShowsLess(with, without *Findings) string {
	switch {
	case with.Failure != nil:
		what, _, _ := strings.Cut(with.Failure.What, ";") // the rest quotes its log, which may have a secret
		return "its trial failed: " + what
	case !with.isComplete:
		return "init could not supply what it needs"
	case with.Committed.Value != without.Committed.Value, with.hasConsumerRelayed, hasLostDestination(with, without):
		return "it does a part of the app's or the relay's work"
	}
	for _, o := range without.Operations.List[min(1, len(without.Operations.List)):] {
		if !slices.ContainsFunc(with.Operations.List, func(other Operation) bool { return other.Name == o.Name }) {
			return "the operation " + o.Name + " works only without it"
		}
	}
	return ""
}

// fork returns a copy that can adapt to one more process. It asks nothing, and keeps the app and the relay.
func (in *Init) fork() *Init {
	c := *in
	c.isFork, c.untriedRelays, c.Ask = true, nil, func(context.Context, Part) error { return nil }
	m := &c.Draft.Manifest
	m.Consumers, m.Services, m.Destinations = maps.Clone(m.Consumers), maps.Clone(m.Services), maps.Clone(m.Destinations)
	c.Draft.Notes, c.foundEnv, c.ownEnvByRole = maps.Clone(in.Draft.Notes), maps.Clone(in.foundEnv), maps.Clone(in.ownEnvByRole)
	c.untriedSchemasByConsumer, c.schemaBuildsByConsumer = maps.Clone(in.untriedSchemasByConsumer), maps.Clone(in.schemaBuildsByConsumer)
	c.proposedConsumers, c.dotenvUseByKey = maps.Clone(in.proposedConsumers), maps.Clone(in.dotenvUseByKey)
	return &c
}

// adopt replaces the draft by a fork that has worked.
func (in *Init) adopt(fork *Init) {
	fork.isFork, fork.triedConsumer, fork.Ask = false, "", in.Ask
	*in = *fork
}

// listNotStarted writes the processes that the manifest leaves out into it, so that each later report names them.
func (in *Init) listNotStarted() {
	m := &in.Draft.Manifest
	m.NotStarted = map[string]string{}
	delete(in.Draft.Notes, notStartedKey)
	for _, d := range in.otherProcesses() {
		why := cmp.Or(in.whyLeftOutByName[d.Name], in.whyNoConsumer(d), "init has not tried it")
		if slices.ContainsFunc(in.sweepers, d.Is) {
			why = "it has an image of its own, so it cannot run beside a role"
		}
		m.NotStarted[d.Name] = d.Source + ": " + why
		in.Draft.Note(notStartedKey, "Each report names these processes. Remove one that you have added above, or that has no part in the events.")
	}
}
