package service

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// UseAsRelay follows a start in which nothing was published, and returns why the service is started again.
func (svc *Service) UseAsRelay(next hints.Proposal) (why string) {
	svc.UseProposal(Relay, next)
	svc.Draft.Note(Relay.Key(), "The service's own process published nothing. This command comes from %s.", next.Source)
	return "Another process may publish the events: " + next.Text
}

// AddNamedConsumer returns the consumer's key.
func (svc *Service) AddNamedConsumer(name string, c manifest.Consumer) (key string) {
	m := &svc.Draft.Manifest
	if m.Consumers == nil {
		m.Consumers = map[string]manifest.Consumer{}
	}
	m.Consumers[name] = c
	return string(faults.ConsumerNamed(name))
}

// UseAsConsumer returns the consumer's key.
func (svc *Service) UseAsConsumer(d hints.Deployed) (key string) {
	key = svc.AddNamedConsumer(d.Name, manifest.Consumer{Process: manifest.Process{Start: slices.Clone(d.Command), Dir: d.Dir}})
	svc.ProposedConsumers[key] = d.Proposal
	for _, text := range svc.givenSchemasByProcess[d.Name] {
		c, _, _ := svc.cutConsumer(d.Name + ":")
		_ = svc.setConsumerSchema(c, text) // keepSchemaFor has checked it
	}
	svc.Draft.Note(draft.Key(key), "This process of %s subscribed to the events.", d.Source)
	return key
}

// AddAllProcesses puts the other processes of the compose file and the Procfile into the draft.
func (svc *Service) AddAllProcesses() {
	m := &svc.Draft.Manifest
	others := svc.StartableProcesses(func(d hints.Deployed) bool {
		svc.WhyLeftOutByName[d.Name] = svc.whyNotRecorded(d)
		return svc.WhyLeftOutByName[d.Name] != ""
	})
	if svc.Destination().IsFinal { // nobody can subscribe
		svc.addWithoutBroker(others)
		return
	}
	if m.Consumer != nil && len(others) > 0 { // each of several needs a name
		c := *m.Consumer
		m.Consumer, m.Consumers = nil, map[string]manifest.Consumer{"given": c}
		svc.moveGivenParts(manifest.RoleConsumer, string(faults.ConsumerNamed("given")))
	}
	for i, d := range others {
		if slices.ContainsFunc(others[:i], d.IsReplicaOf) {
			continue
		}
		key, count := svc.AddProcessAsConsumer(d), len(lists.Keep(others, d.IsReplicaOf))
		manifest.ChangeConsumers(m, func(changed string, c *manifest.Consumer) {
			if changed == key && count > 1 {
				c.Replicas = count
			}
		})
	}
}

// AddProcessAsConsumer gives the process a name that no other consumer has, and returns its key.
func (svc *Service) AddProcessAsConsumer(d hints.Deployed) (key string) {
	for svc.Draft.Manifest.Consumers[d.Name].Start != nil {
		d.Name += "-2"
	}
	return svc.UseAsConsumer(d)
}

func (svc *Service) addWithoutBroker(others []hints.Deployed) {
	if !svc.Destination().CallsConsumer {
		for _, c := range manifest.StartedConsumers(svc.Draft.Manifest) {
			svc.MoveConsumer(c, true)
		}
	}
	relay := max(0, slices.IndexFunc(others, func(d hints.Deployed) bool { return slices.ContainsFunc(svc.Folder.Relays, d.Is) }))
	for i, d := range others {
		svc.PlaceProcess(d.Proposal, i == relay)
	}
}

// WhyReplaced is the reason why a consumer of the folder does not run beside those that the user has given.
const WhyReplaced = "--consumer takes its place"

// whyNotRecorded returns "" for a process that belongs to the service. A repository may hold many services, of which the owner has
// installed one. Their workers may take its events, so they run unless the user has named the workers. An image needs no installing.
func (svc *Service) whyNotRecorded(d hints.Deployed) string {
	isWorker := d.UsesBroker || slices.ContainsFunc(slices.Concat(svc.Folder.Relays, svc.Folder.Consumers), d.Is)
	hasGivenWorkers := svc.IsGiven(Relay.Key()) || svc.IsGiven(Consumer.Key())
	switch {
	case svc.IsGiven(Consumer.Key()) && slices.ContainsFunc(svc.Folder.Consumers, d.Is):
		return WhyReplaced
	case svc.mayBeGiven(d):
		return "--relay or --consumer may start it in other words"
	case svc.Folder.IsInProjectOf(d, svc.App()), isWorker && !hasGivenWorkers:
		return ""
	}
	return "it belongs to another project of the repository; --consumer adds it"
}

// mayBeGiven reports whether a flag may start this worker in other words. A second copy would take away its work.
func (svc *Service) mayBeGiven(d hints.Deployed) bool {
	hasUnknownConsumer := slices.ContainsFunc(manifest.StartedConsumers(svc.Draft.Manifest), func(c manifest.ConsumerProgram) bool {
		p, _ := svc.ProcessOf(c.Key)
		return p.Text == ""
	})
	return slices.ContainsFunc(svc.Folder.Relays, d.Is) && (hasUnknownConsumer || svc.HasUnknownRelay())
}

// IsGivenConsumer reports whether the consumer comes from a flag, and not from the folder.
func (svc *Service) IsGivenConsumer(key string) bool { return svc.ProposedConsumers[key].Text == "" }

// LacksRelayProcess reports whether a process may still become the relay.
func (svc *Service) LacksRelayProcess() bool {
	return svc.Draft.Manifest.Relay.InApp && !svc.IsGiven(Relay.Key())
}

// PlaceProcess makes a process the relay if it may be one and there is none. Otherwise it runs beside the publisher.
func (svc *Service) PlaceProcess(p hints.Proposal, mayBeRelay bool) {
	if mayBeRelay && svc.LacksRelayProcess() {
		svc.UseProposal(Relay, p)
	} else {
		svc.Sweepers = append(svc.Sweepers, p)
	}
}

// MoveConsumer is [Service.PlaceProcess] for a process that has run as a consumer.
func (svc *Service) MoveConsumer(c manifest.ConsumerProgram, mayBeRelay bool) {
	defer svc.removeConsumer(c.Key)
	switch {
	case !svc.IsGivenConsumer(c.Key):
		for range max(1, c.Replicas) {
			svc.PlaceProcess(svc.ProposedConsumers[c.Key], mayBeRelay)
		}
	case mayBeRelay && svc.LacksRelayProcess():
		svc.Draft.Manifest.Relay, svc.isGiven[Relay.Key()] = manifest.Relay{Process: c.Process}, true
		svc.moveGivenParts(c.Key, manifest.RoleRelay)
		svc.Draft.Note(Relay.Key(), "You gave this as a consumer, but it takes nothing from a broker.")
	default:
		svc.PlaceProcess(svc.proposalOfGiven(c), false)
	}
}

// proposalOfGiven puts the consumer's own variables into its command.
func (svc *Service) proposalOfGiven(c manifest.ConsumerProgram) hints.Proposal {
	env := map[string]string{}
	for name, v := range svc.GivenEnvByKey[c.Key] {
		env[name] = v.Value
	}
	maps.Copy(env, svc.ownEnvByRole[c.Key])
	p, _ := svc.ProcessOf(c.Key)
	p.Text, p.Command, p.Dir, p.Settings = cmp.Or(p.Text, strings.Join(c.Start, " ")), nil, c.Dir, svc.proposedSettingsOf(c.Key)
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
func (svc *Service) moveGivenParts(from, to string) {
	svc.ownEnvByRole[to], svc.GivenEnvByKey[to], svc.isGiven[DatabaseKey(to)] = svc.ownEnvByRole[from], svc.GivenEnvByKey[from], svc.IsGiven(DatabaseKey(from))
	svc.ownEnvByRole[manifest.ConsumerProgram{Key: to}.SchemaKey()] = svc.ownEnvByRole[manifest.ConsumerProgram{Key: from}.SchemaKey()]
	for i, step := range svc.Draft.Manifest.Setup {
		if step.Role == from {
			svc.Draft.Manifest.Setup[i].Role = to
		}
	}
}

// LeaveOutProcess removes a consumer that comes from the folder, and keeps the reason for the key not-started.
func (svc *Service) LeaveOutProcess(key, why string) {
	for _, d := range svc.Folder.Deployed {
		if d.Is(svc.ProposedConsumers[key]) {
			svc.WhyLeftOutByName[d.Name] = why
		}
	}
	svc.removeConsumer(key)
}

func (svc *Service) removeConsumer(key string) {
	m := &svc.Draft.Manifest
	if delete(m.Consumers, FlagName(key)); key == manifest.RoleConsumer {
		m.Consumer = nil
	}
	delete(svc.ProposedConsumers, key)
	maps.DeleteFunc(svc.Draft.Notes, func(k draft.Key, _ []string) bool { return strings.HasPrefix(string(k)+".", key+".") })
}
