package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// adapt gives the service one thing that it lacked in its last start. It returns why the service is started again, or an
// empty string if there is nothing more to try.
func (in *Init) adapt(ctx context.Context, f *Findings) (why string, err error) {
	m := &in.Draft.Manifest
	if a, ok := in.refusedDatabase(f.Attempts); ok {
		return in.changeDatabase(ctx, a)
	}
	if why := in.whyServerNeedsTLS(f); why != "" {
		return in.OfferTLS(why), nil
	}
	if a, ok := in.refusedDestination(f.Attempts, false); ok {
		in.setKind(brokers.Kind(a.Protocol), describeAttempt(a))
		in.hasSeenBroker = true
		return describeAttempt(a), nil
	}
	if why := in.adaptToCache(f); why != "" {
		return why, nil
	}
	if why := in.addOwnDatabases(f); why != "" {
		return why, nil
	}
	if in.needsOtherTopics(f.Destinations) {
		return in.takeBroker(f), nil
	}
	if f.WasStopped {
		in.createsTopicsLate = true
		return "The service was stopped for a missing topic, which it then created.", nil
	}
	if why := in.adaptDestinations(f); why != "" || f.Failure == nil {
		return why, nil
	}
	if f.sharesSubscription && in.triedConsumer != "" { // it competes with another process, which no setting changes
		return "", nil
	}
	if f.blurredGuest != "" {
		return in.watchGuestAgain(), nil
	}
	if f.hasRelayFinished {
		in.assumePeriod()
		return "The relay has exited with status 0, so outboxtest runs it as a scheduler would.", nil
	}
	if f.Failure.Step == diagnosis.Build {
		return in.adaptToFailedBuild(f), nil
	}
	if why := in.takeSeenPort(f); why != "" {
		return why, nil
	}
	if why, isCause := in.tryNextConsumerSchema(f); isCause {
		return why, nil
	}
	if len(f.LikelyTopics) > 0 {
		m.Broker.Topics = append(m.Broker.Topics, f.LikelyTopics...)
		why = "The service asked for the list of topics and published nothing. Its rows or its settings name " + strings.Join(f.LikelyTopics, ", ") + "."
		in.Draft.Note(Topic.Key(), "%s", why)
		return why, nil
	}
	if why := in.whyEventsMayNeedTLS(f); why != "" {
		return in.OfferTLS(why), nil
	}
	if why := in.tryFinalDestination(f); why != "" {
		return why, nil
	}
	if in.hasNoEffectAsDeployed(f) && !f.LacksTables {
		return "", nil
	}
	step := f.Failure.Step
	// A process that connects only when it has work fails later than at its start.
	mayLackVariables := slices.Contains([]string{diagnosis.Schema, diagnosis.App, diagnosis.Relay, diagnosis.Applied}, step) || !f.HasReachedDatabase ||
		step == diagnosis.Event && (!f.IsUnpolled || !m.Relay.InApp)
	isSQLFileWrong := step == diagnosis.Schema && len(m.Schema.Run) == 0 && !m.Schema.ByApp
	if mayLackVariables && !isSQLFileWrong && f.MissingTableError == "" && (!f.LacksTables || len(in.untriedSchemas) == 0) {
		names := in.addAddressVariables()
		if names = append(names, in.addVariablesThatLogNames(f.Failure.What+"\n"+strings.Join(f.Failure.Evidence, "\n"), len(names) == 0)...); len(names) > 0 {
			return "It may need the variables " + strings.Join(names, ", ") + ".", nil
		}
		if in.addExampleVariables() {
			return "It may need all variables of .env or its example.", nil
		}
	}
	switch {
	case f.LacksTables || step == diagnosis.Schema && !in.isGiven[Schema.Key()]:
		return in.tryNextSchema(ctx, f)
	case f.IsUnpolled && !in.isGiven[Relay.Key()]:
		return in.tryNextRelay(), nil
	}
	return in.tryOtherProcess(f), nil
}

// shouldRestart reports whether [Init.adapt] would change something even if the service has not failed yet.
func (in *Init) shouldRestart(attempts []isolate.Attempt, uses brokerkey.Uses) bool {
	if in.serverInTLS(attempts) != "" {
		return true
	}
	_, isOtherBroker := in.refusedDestination(attempts, false)
	_, lacksCache := in.refusedCache(attempts)
	_, isOtherDatabase := in.refusedDatabase(attempts)
	lacksServer := isOtherDatabase || isOtherBroker || lacksCache
	return lacksServer || !in.createsTopicsLate && in.needsOtherTopics(uses)
}

// needsOtherTopics reports whether the broker has refused the service something that another key would provide.
func (in *Init) needsOtherTopics(uses brokerkey.Uses) bool {
	return !in.isGiven[Topic.Key()] && slices.ContainsFunc(uses.Fit(in.Draft.Manifest.Broker).Reasons, func(r brokerkey.Reason) bool { return r.IsRefusal })
}

// takeBroker sets the topics, exchanges or queues that the service has used, and returns what was seen.
func (in *Init) takeBroker(f *Findings) string {
	proposal := f.Destinations.Fit(in.Draft.Manifest.Broker)
	var why []string
	for _, r := range proposal.Reasons {
		why = append(why, strings.ToUpper(r.What[:1])+r.What[1:]+".")
	}
	if len(why) > 0 && !in.isGiven[Topic.Key()] {
		in.Draft.Manifest.Broker = proposal.Broker
		in.Draft.Notes["broker"] = append(in.Draft.Notes["broker"], why...)
	}
	return strings.Join(why, " ")
}

const noteOnProposedSchema = "The service did not create its tables. This comes from %s."

// tryNextSchema takes the next way to create the tables that the folder suggests, or asks the user. Without isolation
// it runs no command that the user has not named, because that command might migrate the user's own database.
func (in *Init) tryNextSchema(ctx context.Context, f *Findings) (why string, err error) {
	for len(in.untriedSchemas) > 0 && !in.isGiven[Schema.Key()] {
		next := in.untriedSchemas[0]
		if in.untriedSchemas = in.untriedSchemas[1:]; len(next.Schema.Run) == 0 || in.Draft.Manifest.Isolate {
			in.useSchema(next)
			in.Draft.Note(Schema.Key(), noteOnProposedSchema, next.Source)
			return fmt.Sprintf("The service lacks its tables, which %s may create.", describeCreator(next)), nil
		}
	}
	f.Failure.Fix = "the service needs its tables: give its SQL files in their order, or its migration command, with --schema"
	if fix := fixForMissingSchema(cmp.Or(f.MissingTableError, f.Failure.What+"\n"+strings.Join(f.Failure.Evidence, "\n"))); fix != "" {
		f.Failure.Fix = "the service needs its schema: " + fix
	}
	if f.MissingTableError != "" {
		f.Failure.Fix = fmt.Sprintf("%s answered %s, so %s", in.Database().DisplayName, f.MissingTableError, f.Failure.Fix)
	}
	if in.isGiven[Schema.Key()] {
		return "", nil
	}
	return in.ask(ctx, Schema)
}

func describeCreator(s hints.Schema) string {
	if files := s.Schema.Files; len(files) > 1 && len(s.Schema.Run) == 0 {
		return fmt.Sprintf("the %d files from %s to %s", len(files), files[0], files[len(files)-1])
	}
	return cmp.Or(strings.Join(s.Schema.Run, " "), strings.Join(s.Schema.Files, " "), strings.TrimSuffix(s.Source, ":1"))
}

// hasRelayToTry reports whether nothing has polled the outbox, and the folder suggests another process that may.
func (in *Init) hasRelayToTry(f *Findings) bool {
	return f.IsUnpolled && len(in.untriedRelays) > 0 && !in.isGiven[Relay.Key()]
}

func (in *Init) tryNextRelay() (why string) {
	if len(in.untriedRelays) == 0 {
		return ""
	}
	next := in.untriedRelays[0]
	in.untriedRelays = in.untriedRelays[1:]
	return in.useAsRelay(next)
}

func (in *Init) useAsRelay(next hints.Proposal) (why string) {
	in.useProposal(Relay, next)
	in.Draft.Note(Relay.Key(), "The service's own process published nothing. This command comes from %s.", next.Source)
	return "Another process may publish the events: " + next.Text
}

func (in *Init) ask(ctx context.Context, part Part) (why string, err error) {
	if err := in.Ask(ctx, part); err != nil || !in.isGiven[part.Key()] {
		return "", err
	}
	return "You have given --" + string(part) + ".", nil
}
