package supply

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// adapt gives the service one thing that it lacked in its last start. It returns why the service is started again, or an
// empty string if there is nothing more to try.
func (sup *Supplier) adapt(ctx context.Context, f *watch.Findings) (why string, err error) {
	if a, ok := sup.refusedDatabase(f.Attempts); ok {
		return sup.changeDatabase(ctx, a)
	}
	if why := sup.whyServerNeedsTLS(f); why != "" {
		return sup.svc.OfferTLS(why), nil
	}
	if why := sup.tryNextGreeting(f.Attempts); why != "" {
		return why, nil
	}
	if why := sup.adaptToStores(f); why != "" {
		return why, nil
	}
	if why := sup.addOwnDatabases(f); why != "" {
		return why, nil
	}
	if sup.needsOtherTopics(f.Destinations) {
		return sup.TakeTopics(f.Destinations), nil
	}
	if f.WasStopped {
		sup.createsTopicsLate = true
		return "The service was stopped for a missing topic, which it then created.", nil
	}
	if f.Failure == nil {
		return "", nil
	}
	return sup.adaptToFailure(ctx, f)
}

// adaptToStores is the part of [Supplier.adapt] for the broker and the caches.
func (sup *Supplier) adaptToStores(f *watch.Findings) (why string) {
	a, isRefused := sup.refusedBroker(f.Attempts)
	if !isRefused {
		return sup.adaptToCache(f)
	}
	sup.SetKind(brokers.Kind(a.Protocol), DescribeAttempt(a))
	sup.hasSeenBroker = true
	return DescribeAttempt(a)
}

// AddStore gives the draft the broker or the cache that a connection lacks, while the service runs. It returns what was seen, or "".
func (sup *Supplier) AddStore(attempts []isolate.Attempt) (why string) {
	_, isOtherBroker := sup.refusedBroker(attempts)
	if _, lacksCache := sup.refusedCache(attempts); !isOtherBroker && !lacksCache {
		return ""
	}
	return sup.adaptToStores(&watch.Findings{Attempts: attempts})
}

// adaptToFailure is [Supplier.adapt] for a service that has failed although it had every server that it asked for.
func (sup *Supplier) adaptToFailure(ctx context.Context, f *watch.Findings) (why string, err error) {
	if f.HasRelayFinished {
		sup.svc.AssumePeriod()
		return "The relay has exited with status 0, so outboxtest runs it as a scheduler would.", nil
	}
	if f.Failure.Step == diagnosis.Build {
		return sup.adaptToFailedBuild(f), nil
	}
	if why := sup.takeSeenPort(f); why != "" {
		return why, nil
	}
	if why, isCause := sup.tryNextConsumerSchema(f); isCause {
		return why, nil
	}
	if why := sup.whyEventsMayNeedTLS(f); why != "" && f.HasPublisherFailedAtWork {
		return sup.svc.OfferTLS(why), nil
	}
	if why := sup.tryMoreVariables(f); why != "" {
		return why, nil
	}
	if f.LacksTables || f.Failure.Step == diagnosis.Schema && !sup.svc.IsGiven(service.Schema.Key()) {
		return sup.tryNextSchema(ctx, f)
	}
	return sup.tryNextStart(f, diagnosis.App), nil
}

// AdaptToSilence is for a service that works, and has sent nothing. It returns why the service is started again, or "".
func (sup *Supplier) AdaptToSilence(f *watch.Findings) (why string) {
	if len(f.LikelyTopics) > 0 && !sup.svc.IsGiven(service.Topic.Key()) {
		broker := &sup.svc.Draft.Manifest.Broker
		broker.Topics = append(broker.Topics, f.LikelyTopics...)
		why = "The service asked for the list of topics and published nothing. Its rows or its settings name " + strings.Join(f.LikelyTopics, ", ") + "."
		sup.svc.Draft.Note(service.Topic.Key(), "%s", why)
		return why
	}
	if why := sup.whyEventsMayNeedTLS(f); why != "" {
		return sup.svc.OfferTLS(why)
	}
	return ""
}

// tryMoreVariables adds the variables that a failed service may lack, the likeliest first.
func (sup *Supplier) tryMoreVariables(f *watch.Findings) (why string) {
	if !sup.mayLackVariables(f) {
		return ""
	}
	names := sup.svc.AddAddressVariables()
	names = append(names, sup.svc.AddVariablesThatLogNames(f.Failure.What+"\n"+strings.Join(f.Failure.Evidence, "\n"), len(names) == 0)...)
	if len(names) > 0 {
		return "It may need the variables " + strings.Join(names, ", ") + "."
	}
	if sup.svc.AddExampleVariables() {
		return "It may need all variables of .env or its example."
	}
	return ""
}

func (sup *Supplier) mayLackVariables(f *watch.Findings) bool {
	m, step := &sup.svc.Draft.Manifest, f.Failure.Step
	isSQLFileWrong := step == diagnosis.Schema && len(m.Schema.Run) == 0 && !m.Schema.ByApp
	mayNeedOtherSchema := f.MissingTableError != "" || f.LacksTables && len(sup.svc.UntriedSchemas) > 0
	// The variables go to all processes, and one with those of its compose service lacks none.
	isAsDeployed := slices.ContainsFunc(sup.svc.ProposedConsumers[f.FailedProgram].Settings, func(s hints.Setting) bool { return s.Origin.Service != "" })
	if f.HasNeverRun {
		return false
	}
	if isSQLFileWrong || mayNeedOtherSchema || isAsDeployed {
		return false
	}
	return slices.Contains([]string{diagnosis.Schema, diagnosis.App, diagnosis.Relay, diagnosis.Applied}, step) || !f.HasReachedDatabase || f.HasPublisherFailedAtWork // it may connect only when it has work
}

// ShouldRestart reports whether [Supplier.adapt] would change something even if the service has not failed yet.
func (sup *Supplier) ShouldRestart(attempts []isolate.Attempt, uses brokerkey.Uses) bool {
	if sup.hasDeclinedGreeting(attempts) || sup.serverInTLS(attempts) != "" {
		return true
	}
	_, isOtherBroker := sup.refusedBroker(attempts)
	_, lacksCache := sup.refusedCache(attempts)
	_, isOtherDatabase := sup.refusedDatabase(attempts)
	lacksServer := isOtherDatabase || isOtherBroker || lacksCache
	return lacksServer || !sup.createsTopicsLate && sup.needsOtherTopics(uses)
}

// needsOtherTopics reports whether the broker has refused the service something that another key would provide.
func (sup *Supplier) needsOtherTopics(uses brokerkey.Uses) bool {
	return !sup.svc.IsGiven(service.Topic.Key()) && slices.ContainsFunc(uses.Fit(sup.svc.Draft.Manifest.Broker).Reasons, func(r brokerkey.Reason) bool { return r.IsRefusal })
}

// AddTopics gives the draft the topics that the broker has refused, while the service runs. It returns what was seen, or "". A
// stream that the service creates itself is left to the next start, because the present one may be in its way.
func (sup *Supplier) AddTopics(uses brokerkey.Uses) (why string) {
	if own := sup.svc.Draft.Manifest.Broker; !sup.needsOtherTopics(uses) || uses.Fit(own).Broker.Stream != own.Stream {
		return ""
	}
	return sup.TakeTopics(uses)
}

// TakeTopics sets the topics, exchanges or queues that the service has used, and returns what was seen.
func (sup *Supplier) TakeTopics(uses brokerkey.Uses) string {
	proposal := uses.Fit(sup.svc.Draft.Manifest.Broker)
	var why []string
	for _, r := range proposal.Reasons {
		why = append(why, strings.ToUpper(r.What[:1])+r.What[1:]+".")
	}
	if len(why) > 0 && !sup.svc.IsGiven(service.Topic.Key()) {
		sup.svc.Draft.Manifest.Broker = proposal.Broker
		sup.svc.Draft.Notes["broker"] = append(sup.svc.Draft.Notes["broker"], why...)
	}
	return strings.Join(why, " ")
}

// tryNextSchema asks the user if the folder suggests no other way to create the tables.
func (sup *Supplier) tryNextSchema(ctx context.Context, f *watch.Findings) (why string, err error) {
	if why := sup.svc.UseNextSchema(); why != "" {
		return why, nil
	}
	f.Failure.Fix = "the service needs its tables: give its SQL files in their order, or its migration command, with --schema"
	if fix := service.FixForMissingSchema(cmp.Or(f.MissingTableError, f.Failure.What+"\n"+strings.Join(f.Failure.Evidence, "\n"))); fix != "" {
		f.Failure.Fix = "the service needs its schema: " + fix
	}
	if f.MissingTableError != "" {
		f.Failure.Fix = fmt.Sprintf("%s answered %s, so %s", sup.svc.Database().DisplayName, f.MissingTableError, f.Failure.Fix)
	}
	if sup.svc.IsGiven(service.Schema.Key()) {
		return "", nil
	}
	return sup.AskFor(ctx, service.Schema)
}

// AskFor asks the user for a part. It returns why the service is started again, or "" without an answer.
func (sup *Supplier) AskFor(ctx context.Context, part service.Part) (why string, err error) {
	if err := sup.svc.Ask(ctx, part); err != nil || !sup.svc.IsGiven(part.Key()) {
		return "", err
	}
	return "You have given --" + string(part) + ".", nil
}
