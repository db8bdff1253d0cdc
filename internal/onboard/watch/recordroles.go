package watch

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file runs all processes during a recording. Each begins as a consumer, because that role gives it proxies, a log and an exit
// status of its own. In the end it gets the role that fits what it did.

// addAllProcesses puts the other processes of the compose file and the Procfile into the draft.
func (in *Init) addAllProcesses() {
	m := &in.Draft.Manifest
	others := in.startableProcesses(func(d hints.Deployed) bool {
		in.whyLeftOutByName[d.Name] = in.whyNotRecorded(d)
		return in.whyLeftOutByName[d.Name] != ""
	})
	if in.destination().IsFinal { // nobody can subscribe
		in.addWithoutBroker(others)
		return
	}
	if m.Consumer != nil && len(others) > 0 { // each of several needs a name
		c := *m.Consumer
		m.Consumer, m.Consumers = nil, map[string]manifest.Consumer{"given": c}
		in.moveGivenParts(manifest.RoleConsumer, string(faults.ConsumerNamed("given")))
	}
	for _, d := range others {
		in.addProcessAsConsumer(d)
	}
}

func (in *Init) addProcessAsConsumer(d hints.Deployed) {
	for in.Draft.Manifest.Consumers[d.Name].Start != nil {
		d.Name += "-2"
	}
	in.useAsConsumer(d)
	in.triedConsumer = ""
}

func (in *Init) addWithoutBroker(others []hints.Deployed) {
	if !in.destination().CallsConsumer {
		for _, c := range manifest.StartedConsumers(in.Draft.Manifest) {
			in.moveConsumer(c, true)
		}
	}
	relay := max(0, slices.IndexFunc(others, func(d hints.Deployed) bool { return slices.ContainsFunc(in.Folder.Relays, d.Is) }))
	for i, d := range others {
		in.placeProcess(d.Proposal, i == relay)
	}
}

// whyNotRecorded returns "" for a process that belongs to the service. A repository may hold many services, of which the owner has
// installed one. Their workers may take its events, so they run unless the user has named the workers. An image needs no installing.
func (in *Init) whyNotRecorded(d hints.Deployed) string {
	isWorker := d.UsesBroker || slices.ContainsFunc(slices.Concat(in.Folder.Relays, in.Folder.Consumers), d.Is)
	hasGivenWorkers := in.isGiven[Relay.Key()] || in.isGiven[Consumer.Key()]
	switch {
	case in.mayBeGiven(d):
		return "--relay or --consumer may start it in other words"
	case in.Folder.IsInProjectOf(d, in.app()), isWorker && !hasGivenWorkers:
		return ""
	}
	return "it belongs to another project of the repository; --consumer adds it"
}

// addRelayToSilentService starts the likeliest relay that nothing deploys, if the requests have led to no message at all.
func (in *Init) addRelayToSilentService(relays []hints.Proposal, seen *activity) (why string) {
	running := slices.Clone(in.sweepers)
	for _, c := range manifest.StartedConsumers(in.Draft.Manifest) {
		p, _ := in.processOf(c.Key)
		running = append(running, p)
	}
	i := slices.IndexFunc(relays, func(p hints.Proposal) bool { return !slices.ContainsFunc(running, hints.Deployed{Proposal: p}.Is) })
	if i < 0 || seen.sentInAll() > 0 || !in.lacksRelayProcess() {
		return ""
	}
	if why = in.useAsRelay(relays[i]); relays[i].InactiveProfiles != nil { // the rest of its profile belongs to it
		in.addAllProcesses()
	}
	return why
}

// mayBeGiven reports whether a flag may start this worker in other words. A second copy would take away its work.
func (in *Init) mayBeGiven(d hints.Deployed) bool {
	hasUnknownConsumer := slices.ContainsFunc(manifest.StartedConsumers(in.Draft.Manifest), func(c manifest.ConsumerProgram) bool {
		p, _ := in.processOf(c.Key)
		return p.Text == ""
	})
	if slices.ContainsFunc(in.Folder.Relays, d.Is) {
		return hasUnknownConsumer || in.hasUnknownRelay()
	}
	return hasUnknownConsumer && slices.ContainsFunc(in.Folder.Consumers, d.Is)
}

// assignRoles leaves only those processes as consumers that have behaved as such. The one that has sent most becomes the relay.
func (in *Init) assignRoles(seen *activity) {
	others := slices.DeleteFunc(manifest.StartedConsumers(in.Draft.Manifest), func(c manifest.ConsumerProgram) bool { return in.staysConsumer(c, seen) })
	slices.SortStableFunc(others, func(a, b manifest.ConsumerProgram) int {
		return cmp.Or(seen.of(b.Key).sentCount-seen.of(a.Key).sentCount, seen.of(b.Key).writeCount-seen.of(a.Key).writeCount)
	})
	in.reviseProposedRelay(seen.of(manifest.RoleRelay), len(others) > 0 && seen.of(others[0].Key).sentCount > 0)
	for _, c := range others {
		in.moveConsumer(c, seen.of(c.Key).sentCount > 0 || in.isGivenConsumer(c.Key))
	}
}

func (in *Init) isGivenConsumer(key string) bool { return in.proposedConsumers[key].Text == "" }

func (in *Init) staysConsumer(c manifest.ConsumerProgram, seen *activity) bool {
	needsOwnImage := !seen.of(c.Key).hasFinished && !in.canRunBeside(in.proposedConsumers[c.Key])
	switch p := seen.of(c.Key); {
	case p.hasDeliveries, c.Database != nil: // no other role can have a database of its own
		return true
	// A process beside the publisher has neither a network nor an image of its own.
	case p.sentCount == 0 && (seen.sharesPort(c.Key) || needsOwnImage):
		return true
	case !in.isGivenConsumer(c.Key):
		return p.hasSubscribed && p.sentCount == 0
	case in.Draft.Manifest.CallsConsumer(), in.destinationOfConsumer(seen) != "":
		return true
	default:
		return p.hasSubscribed || p.usesBroker && !in.isCacheOnTrial()
	}
}

// reviseProposedRelay frees the relay's role if only its name has given it to a process.
func (in *Init) reviseProposedRelay(did programActivity, hasOtherSender bool) {
	m, p := &in.Draft.Manifest, in.proposedRelay
	i := slices.IndexFunc(in.Folder.Deployed, func(d hints.Deployed) bool { return d.Is(p) })
	switch onlyReceives := did.hasDeliveries && !did.hasPublished; {
	case i < 0, len(in.givenEnvByKey[manifest.RoleRelay]) > 0:
	case onlyReceives && m.Relay.Every == 0 && m.Consumer == nil:
		in.useProposal(Relay, hints.Proposal{})
		in.addProcessAsConsumer(in.Folder.Deployed[i])
	case did.sentCount == 0 && hasOtherSender:
		in.useProposal(Relay, hints.Proposal{})
		in.placeProcess(p, false)
	}
}

func (in *Init) lacksRelayProcess() bool {
	return in.Draft.Manifest.Relay.InApp && !in.isGiven[Relay.Key()]
}

// placeProcess makes a process the relay if it may be one and there is none. Otherwise it runs beside the publisher.
func (in *Init) placeProcess(p hints.Proposal, mayBeRelay bool) {
	if mayBeRelay && in.lacksRelayProcess() {
		in.useProposal(Relay, p)
	} else {
		in.sweepers = append(in.sweepers, p)
	}
}

// moveConsumer is [Init.placeProcess] for a process that has run as a consumer.
func (in *Init) moveConsumer(c manifest.ConsumerProgram, mayBeRelay bool) {
	defer in.removeConsumer(c.Key)
	switch {
	case !in.isGivenConsumer(c.Key):
		in.placeProcess(in.proposedConsumers[c.Key], mayBeRelay)
	case mayBeRelay && in.lacksRelayProcess():
		in.Draft.Manifest.Relay, in.isGiven[Relay.Key()] = manifest.Relay{Process: c.Process}, true
		in.moveGivenParts(c.Key, manifest.RoleRelay)
		in.Draft.Note(Relay.Key(), "You gave this as a consumer, but it takes nothing from a broker.")
	default:
		in.placeProcess(in.proposalOfGiven(c), false)
	}
}

// proposalOfGiven puts the consumer's own variables into its command.
func (in *Init) proposalOfGiven(c manifest.ConsumerProgram) hints.Proposal {
	env := map[string]string{}
	for name, v := range in.givenEnvByKey[c.Key] {
		env[name] = v.value
	}
	maps.Copy(env, in.ownEnvByRole[c.Key])
	p, _ := in.processOf(c.Key)
	p.Text, p.Command, p.Dir, p.Settings = cmp.Or(p.Text, strings.Join(c.Start, " ")), nil, c.Dir, in.proposedSettingsOf(c.Key)
	if len(env) > 0 {
		p.Command = []string{"env"}
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		p.Command = append(p.Command, name+"="+env[name])
	}
	p.Command, p.IsDeployed = append(p.Command, c.Start...), false
	return p
}

// moveGivenParts lets the flags for one program hold for its new key.
func (in *Init) moveGivenParts(from, to string) {
	in.ownEnvByRole[to], in.givenEnvByKey[to], in.isGiven[databaseKey(to)] = in.ownEnvByRole[from], in.givenEnvByKey[from], in.isGiven[databaseKey(from)]
	in.ownEnvByRole[manifest.ConsumerProgram{Key: to}.SchemaKey()] = in.ownEnvByRole[manifest.ConsumerProgram{Key: from}.SchemaKey()]
	for i, step := range in.Draft.Manifest.Setup {
		if step.Role == from {
			in.Draft.Manifest.Setup[i].Role = to
		}
	}
}

func (in *Init) removeConsumer(key string) {
	m := &in.Draft.Manifest
	if delete(m.Consumers, flagName(key)); key == manifest.RoleConsumer {
		m.Consumer = nil
	}
	delete(in.proposedConsumers, key)
	maps.DeleteFunc(in.Draft.Notes, func(k draft.Key, _ []string) bool { return strings.HasPrefix(string(k)+".", key+".") })
}

// moveFinishedProcess finds another place for a process that has exited with status 0, which a consumer must not do.
func (in *Init) moveFinishedProcess(key string, seen *activity) (why string) {
	for _, c := range manifest.StartedConsumers(in.Draft.Manifest) {
		if c.Key != key || !seen.of(key).hasFinished || in.staysConsumer(c, seen) {
			continue
		}
		isNamedAsRelay := slices.ContainsFunc(in.Folder.Relays, hints.Deployed{Proposal: in.proposedConsumers[key]}.Is)
		becomesRelay := in.lacksRelayProcess() && (isNamedAsRelay || in.isGivenConsumer(key))
		if in.moveConsumer(c, becomesRelay); becomesRelay {
			in.assumePeriod()
			return flagName(key) + " has exited with status 0, so outboxtest runs it as a scheduler would."
		}
		return flagName(key) + " has exited with status 0, so it runs once at each start."
	}
	return ""
}
