package incident

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/faultfile"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// Target holds what is needed to fit a variant to one target.
type Target struct {
	// Locator reads the target's stepwise run.
	Locator *plan.Locator
	Broker  brokers.Descriptor
	// InstanceCounts returns how many instances of each role a scenario runs.
	InstanceCounts func(scenario.Scenario) map[string]int
	// IsPartitioned is true if every relay has to run in every trial.
	IsPartitioned bool
	// HasAlarm is true if the manifest has the key alarm.
	HasAlarm bool
}

// Case is one trial of a variant. A variant has several cases if it has an anchor with several points, or "with: each".
type Case struct {
	// Name is the variant's full name, followed by what tells its cases apart, such as "errors/publish (nack)".
	Name     string
	Scenario scenario.Scenario
	// WhyNotApplicable is set if the target lacks something that the case needs. Scenario is then empty.
	WhyNotApplicable string
}

// notApplicable is the reason why a case does not fit a target.
type notApplicable string

func (n notApplicable) Error() string { return string(n) }

// choice selects one case of a variant.
type choice struct {
	// site counts the sites of the variant's anchor with several points.
	site int
	with faults.Refusal
	// labels tell the case from the variant's other cases.
	labels []string
}

// Fit returns the cases of a variant that [Parse] has accepted. There is at least one.
func (in Incident) Fit(v Variant, t Target) (cases []Case) {
	for _, c := range t.choices(v) {
		one := Case{Name: in.FullName(v)}
		if len(c.labels) > 0 {
			one.Name += " (" + strings.Join(c.labels, ", ") + ")"
		}
		s, err := t.scenario(v, c)
		if why, ok := errors.AsType[notApplicable](err); ok {
			one.WhyNotApplicable = string(why)
		} else if err != nil {
			one.WhyNotApplicable = "it does not fit this target's requests: " + strings.ReplaceAll(err.Error(), "\n", "; ")
		} else {
			one.Scenario = s
		}
		cases = append(cases, one)
	}
	return cases
}

func (t Target) choices(v Variant) []choice {
	var all []faultfile.Fault
	for _, segment := range v.allSegments() {
		all = append(all, segment.Faults...)
	}
	bySite := []choice{{}}
	if i := slices.IndexFunc(all, func(f faultfile.Fault) bool { return t.hasSeveralPoints(anchorOf(f)) }); i >= 0 {
		for n, site := range t.Locator.Sites(plan.Anchor(anchorOf(all[i]).name)) {
			bySite = append(bySite[:n], choice{site: n, labels: []string{site.String()}})
		}
	}
	i := slices.IndexFunc(all, func(f faultfile.Fault) bool { return f.With == eachRefusal })
	if i < 0 {
		return bySite
	}
	var list []choice
	for _, c := range bySite {
		site, err := t.site(anchorOf(all[i]), c)
		if err != nil { // one case is enough to say that the anchor is missing
			return bySite[:1]
		}
		refusals := t.Broker.DefaultRefusals
		if site.Link().Server == faults.Postgres {
			refusals = t.Locator.Database().DefaultRefusals
		}
		for _, with := range refusals {
			list = append(list, choice{c.site, with, append(slices.Clone(c.labels), string(with))})
		}
	}
	return list
}

func anchorOf(f faultfile.Fault) anchor {
	a, _, _ := parseAnchor(f.At) // Parse has reported the error
	return a
}

func (a anchor) isOfConsumer() bool {
	return a.name == string(plan.FirstEffect) || a.name == string(plan.FirstAck)
}

// hasSeveralPoints is also true for a consumer's anchor if several programs have it.
func (t Target) hasSeveralPoints(a anchor) bool {
	return a.hasSeveralPoints || a.isOfConsumer() && len(t.Locator.Programs(faults.Consumer)) > 1
}

func (t Target) site(a anchor, c choice) (plan.Site, error) {
	sites := t.Locator.Sites(plan.Anchor(a.name))
	switch {
	case len(sites) == 0 && a.isOfConsumer() && !t.Locator.HasRole(faults.Consumer):
		return plan.Site{}, missingRole(faults.Consumer)
	case len(sites) == 0:
		return plan.Site{}, notApplicable(fmt.Sprintf("the fault-free run does not show %s (%s)", a.about, a.name))
	case t.hasSeveralPoints(a):
		return sites[min(c.site, len(sites)-1)], nil
	}
	return sites[0], nil
}

func missingRole(role faults.Role) error {
	if role == faults.Relay {
		return notApplicable("the manifest has no relay with a process of its own")
	}
	return notApplicable("the manifest has no " + role)
}

func (t Target) scenario(v Variant, c choice) (scenario.Scenario, error) {
	if v.Watch == scenario.WatchAlarm && !t.HasAlarm {
		return scenario.Scenario{}, notApplicable("the manifest has no alarm (docs/guides/alarm.md)")
	}
	recorded := t.Locator.Scenario()
	hasAnchor := slices.ContainsFunc(v.allSegments(), func(s Segment) bool {
		return slices.ContainsFunc(s.Faults, func(f faultfile.Fault) bool { return anchorOf(f).isInTraffic() })
	})
	// With the relays of the recording, a point is reached as it was there.
	if t.IsPartitioned || v.Replicas == 0 && hasAnchor {
		v.Replicas = recorded.Replicas
	}
	// A pool opens any number of connections at its start. Only a later segment, which counts anew, knows the next login's number.
	if t.refusesLoginsAtOnce(v, c) {
		v = v.afterWarmUp()
	}
	calm, _ := v.scenario(func(faultfile.Fault, int) ([]faultfile.Fault, error) { return nil, nil }) // only a fault can be wrong
	counts := t.InstanceCounts(calm)
	s, err := v.scenario(func(f faultfile.Fault, segment int) ([]faultfile.Fault, error) {
		return t.resolve(f, c, segment > 0, counts)
	})
	if err != nil {
		return s, err
	}
	for _, f := range s.AllFaults() { // a fault with a point of its own has not been compared with the servers yet
		if err := cmp.Or(t.Broker.CheckFault(f), t.Locator.Database().CheckFault(f)); err != nil {
			return s, notApplicable(err.Error())
		}
		if f.LosesSlots && !f.Lagging && !t.Locator.UsesReplicationSlot() {
			return s, notApplicable("the fault-free run shows no use of a replication slot")
		}
	}
	for _, word := range v.Pooler {
		roles, err := t.roles(word)
		if err != nil {
			return s, err
		}
		s.Pooler = append(s.Pooler, roles...)
	}
	slices.Sort(s.Pooler)
	s.Target, s.Pooler = recorded.Target, slices.Compact(s.Pooler)
	return s, s.Validate()
}

// resolve replaces a fault's anchor with a point, and its role with one fault for each instance.
func (t Target) resolve(f faultfile.Fault, c choice, isLaterSegment bool, counts map[string]int) (list []faultfile.Fault, err error) {
	var point faults.Point
	a, moment, _ := parseAnchor(f.At) // Parse has reported the error
	database := t.Locator.Database()
	if f.With == eachRefusal {
		f.With = string(c.with)
	}
	f.With = string(database.Translate(faults.Refusal(f.With)))
	if f.At = a.pointOutsideTraffic(f); a.isInTraffic() {
		site, err := t.site(a, c)
		if err != nil {
			return nil, err
		}
		with := faults.Refusal(f.With)
		refusesLogins := site.Link().Server == faults.Postgres && database.RefusesOnlyLogins(with)
		if with != "" {
			moment = faults.Before
		}
		if with != "" && !refusesLogins {
			if err := database.CheckFault(faults.Fault{At: &faults.Point{Link: site.Link()}, With: with}); err != nil {
				return nil, notApplicable(err.Error())
			}
			site = site.ForRefusal(with)
			if why := site.WhyNotRefusable(with, t.Broker); why != "" {
				return nil, notApplicable(why)
			}
		}
		// The workload sends each order to one app, but any relay or consumer may get an event.
		role := site.Link().Role
		var exists bool
		if point, exists = site.Point(moment, counts[role] > 1 && !site.Link().Is(faults.App), isLaterSegment); !exists {
			return nil, notApplicable(fmt.Sprintf("only the reply tells %s from an idle poll, so no fault can fire before it", site))
		}
		if f.At = point.String(); refusesLogins {
			return cutAndRefuseLogins(f, point), nil
		}
	}
	kind, word, server := splitAction(f.Do)
	if server == faults.Broker && t.Broker.IsAbsent {
		return nil, notApplicable(brokers.WhyAbsent)
	}
	if !isRoleWord(word) {
		return []faultfile.Fault{f}, nil
	}
	roles, err := t.roles(word)
	for _, role := range t.processesOf(roles) {
		if word == allRoles && server != "" && !t.Locator.HasTraffic(role, server) {
			continue
		}
		for i := range counts[string(role)] {
			if f.Do = joinAction(kind, role.Instance(i), server); server == "" && point.Link.Instance == role.Instance(i) {
				f.Do = kind // a fault acts on the instance of its point anyway
			}
			list = append(list, f)
		}
	}
	return list, err
}

// processesOf lists a process with several of the roles at its last one.
func (t Target) processesOf(roles []faults.Role) (list []faults.Role) {
	for _, role := range roles {
		for _, program := range t.Locator.Programs(role) {
			process := t.Locator.ProcessOf(program)
			list = append(slices.DeleteFunc(list, func(known faults.Role) bool { return known == process }), process)
		}
	}
	return list
}

// cutAndRefuseLogins makes a role meet an error that only a login can get: the link breaks at the point, and the role has to
// log in again.
func cutAndRefuseLogins(refusal faultfile.Fault, at faults.Point) []faultfile.Fault {
	refusal.At = faults.Point{Link: at.Link, Label: string(label.Connect), N: 1, Moment: faults.Before}.String()
	return []faultfile.Fault{{At: at.String(), Do: string(faults.Cut)}, refusal}
}

// refusesLoginsAtOnce reports whether the case refuses logins in the variant's first segment.
func (t Target) refusesLoginsAtOnce(v Variant, c choice) bool {
	database := t.Locator.Database()
	return slices.ContainsFunc(v.allSegments()[0].Faults, func(f faultfile.Fault) bool {
		with := database.Translate(faults.Refusal(f.With))
		if f.With == eachRefusal {
			with = c.with
		}
		return anchorOf(f).isInTraffic() && database.RefusesOnlyLogins(with)
	})
}

// roles returns the roles that a word stands for. The publisher comes last, because an elapse happens during the fault
// before it.
func (t Target) roles(word string) ([]faults.Role, error) {
	publisher := t.Locator.Publisher()
	switch role := faults.Role(word); {
	case word == publisherRole:
		return []faults.Role{publisher}, nil
	case word == allRoles:
		return append(slices.DeleteFunc(faults.Roles(), func(r faults.Role) bool { return r == publisher || !t.Locator.HasRole(r) }), publisher), nil
	case !t.Locator.HasRole(role):
		return nil, missingRole(role)
	default:
		return []faults.Role{role}, nil
	}
}

// RoughDuration guesses how long the case's trial takes. It is only good enough to put the trials in order.
func (c Case) RoughDuration() time.Duration {
	const perOrder, perSlowFault = 5 * time.Millisecond, 5 * time.Second
	placed, _ := c.Scenario.Orders()
	sum := time.Duration(len(placed))*perOrder + c.Scenario.Pause()
	for _, f := range c.Scenario.AllFaults() {
		if sum += f.For + f.Later; f.Do.Traits().Slow || f.Lasts == faults.TheWorkload {
			sum += perSlowFault
		}
	}
	return sum
}
