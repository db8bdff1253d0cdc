package record

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file runs all processes during a recording. Each begins as a consumer, because that role gives it proxies, a log and an exit
// status of its own. In the end it gets the role that fits what it did.

// addRelayToSilentService starts the likeliest relay that nothing deploys, if the requests have led to no message at all.
func (r *Recorder) addRelayToSilentService(relays []hints.Proposal, seen *activity) (why string) {
	running := slices.Clone(r.svc.Sweepers)
	for _, c := range manifest.StartedConsumers(r.svc.Draft.Manifest) {
		p, _ := r.svc.ProcessOf(c.Key)
		running = append(running, p)
	}
	i := slices.IndexFunc(relays, func(p hints.Proposal) bool { return !slices.ContainsFunc(running, hints.Deployed{Proposal: p}.Is) })
	if i < 0 || seen.sentInAll() > 0 || !r.svc.LacksRelayProcess() {
		return ""
	}
	why = r.svc.UseAsRelay(relays[i])
	if relays[i].InactiveProfiles != nil { // the rest of its profile belongs to it
		r.svc.AddAllProcesses()
	}
	return why
}

// assignRoles leaves only those processes as consumers that have behaved as such. The one that has sent most becomes the relay.
func (r *Recorder) assignRoles(seen *activity) {
	others := slices.DeleteFunc(manifest.StartedConsumers(r.svc.Draft.Manifest), func(c manifest.ConsumerProgram) bool { return r.staysConsumer(c, seen) })
	slices.SortStableFunc(others, func(a, b manifest.ConsumerProgram) int {
		return cmp.Or(seen.of(b.Key).sentCount-seen.of(a.Key).sentCount, seen.of(b.Key).writeCount-seen.of(a.Key).writeCount)
	})
	r.reviseProposedRelay(seen.of(manifest.RoleRelay), len(others) > 0 && seen.of(others[0].Key).sentCount > 0)
	for _, c := range others {
		mayRunJobs := seen.sentInAll() == 0 && seen.of(c.Key).writeCount > 0
		r.svc.MoveConsumer(c, seen.of(c.Key).sentCount > 0 || mayRunJobs || r.svc.IsGivenConsumer(c.Key))
		r.renames.NoteRole(faults.Role(c.Key), faults.Relay) // or a process beside the publisher, which sends alike
	}
}

func (r *Recorder) staysConsumer(c manifest.ConsumerProgram, seen *activity) bool {
	needsOwnImage := !seen.of(c.Key).hasFinished && !r.svc.CanRunBeside(r.svc.ProposedConsumers[c.Key])
	switch p := seen.of(c.Key); {
	case p.hasDeliveries, c.Database != nil: // no other role can have a database of its own
		return true
	// A process beside the publisher has neither a network nor an image of its own.
	case p.sentCount == 0 && (seen.sharesPort(c.Key) || needsOwnImage):
		return true
	case !r.svc.IsGivenConsumer(c.Key):
		return p.hasSubscribed && p.sentCount == 0
	case r.svc.Draft.Manifest.CallsConsumer(), r.destinationOfConsumer(seen) != "":
		return true
	default:
		return p.hasSubscribed || p.usesBroker && !r.svc.IsCacheOnTrial()
	}
}

// reviseProposedRelay frees the relay's role if only its name has given it to a process.
func (r *Recorder) reviseProposedRelay(did programActivity, hasOtherSender bool) {
	m, p := &r.svc.Draft.Manifest, r.svc.ProposedRelay
	i := slices.IndexFunc(r.svc.Folder.Deployed, func(d hints.Deployed) bool { return d.Is(p) })
	switch onlyReceives := did.hasDeliveries && !did.hasPublished; {
	case i < 0, len(r.svc.GivenEnvByKey[manifest.RoleRelay]) > 0:
	case onlyReceives && m.Relay.Every == 0 && m.Consumer == nil:
		r.svc.UseProposal(service.Relay, hints.Proposal{})
		r.renames.NoteRole(faults.Relay, faults.Role(r.svc.AddProcessAsConsumer(r.svc.Folder.Deployed[i])))
	case did.sentCount == 0 && hasOtherSender:
		r.svc.UseProposal(service.Relay, hints.Proposal{})
		r.svc.PlaceProcess(p, false)
	}
}

// replaceConsumers removes the folder's processes that have turned out to be consumers, if the user has given those. They would take
// away the messages. It returns why the service is started again, or "".
func (r *Recorder) replaceConsumers(seen *activity) (why string) {
	if !r.svc.IsGiven(service.Consumer.Key()) {
		return ""
	}
	var names []string
	for _, c := range manifest.StartedConsumers(r.svc.Draft.Manifest) {
		takesMessages := seen.of(c.Key).hasSubscribed || seen.of(c.Key).hasDeliveries
		if takesMessages && !r.isNamedAsRelay(c.Key) && !r.svc.IsGivenConsumer(c.Key) {
			r.svc.LeaveOutProcess(c.Key, service.WhyReplaced)
			names = append(names, service.FlagName(c.Key))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "--consumer takes the place of " + strings.Join(names, " and ") + "."
}

func (r *Recorder) isNamedAsRelay(consumerKey string) bool {
	return slices.ContainsFunc(r.svc.Folder.Relays, hints.Deployed{Proposal: r.svc.ProposedConsumers[consumerKey]}.Is)
}

// moveFinishedProcess finds another place for a process that has exited with status 0, which a consumer must not do.
func (r *Recorder) moveFinishedProcess(key string, seen *activity) (why string) {
	for _, c := range manifest.StartedConsumers(r.svc.Draft.Manifest) {
		if c.Key != key || !seen.of(key).hasFinished || r.staysConsumer(c, seen) {
			continue
		}
		becomesRelay := r.svc.LacksRelayProcess() && (r.isNamedAsRelay(key) || r.svc.IsGivenConsumer(key))
		r.svc.MoveConsumer(c, becomesRelay)
		if becomesRelay {
			r.svc.AssumePeriod()
			return service.FlagName(key) + " has exited with status 0, so outboxtest runs it as a scheduler would."
		}
		return service.FlagName(key) + " has exited with status 0, so it runs once at each start."
	}
	return ""
}

// leaveOutFailedProcess goes on without a process of the folder that fails before it has had any part in the events. Each report names it.
func (r *Recorder) leaveOutFailedProcess(f *watch.Findings, seen *activity) (why string) {
	key := f.FailedProgram
	did := seen.of(key)
	hasPart := did.hasDeliveries || did.hasSubscribed || did.sentCount > 0
	if r.svc.IsGivenConsumer(key) || hasPart || f.Consumers[key].MissingTableError != "" {
		return ""
	}
	what, _, _ := strings.Cut(f.Failure.What, ";") // the rest quotes its log, which may have a secret
	r.svc.LeaveOutProcess(key, what)
	ownError := f.Failure.What
	if log := f.Failure.Evidence; what == ownError && len(log) > 0 {
		ownError += "; its log ends with: " + strings.TrimSpace(log[len(log)-1])
	}
	r.svc.Tell(service.LabelLeftOut, ownError)
	return service.FlagName(key) + " is left out, because it does not run."
}
