package propose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/targets"
)

// findSchema finds how the tables are made.
func (p *Proposal) findSchema() {
	found := schemaOf(p.t, p.app, p.set)
	if found == nil {
		p.lacks(Schema, "no SQL file, no migrations and no CREATE TABLE in the service's text")
		return
	}
	if found.schema.ByApp && len(p.m.App.SQL) > 0 {
		p.lacks(Schema, found.how+" ("+found.where.String()+"), but the harness writes the orders itself here: give SQL files or a migration command")
		return
	}
	p.m.Schema = found.schema
	p.found(Schema, append([]string{fmt.Sprintf("%s (%s)", found.where, found.how)}, found.notes...)...)
}

// findRelay finds what publishes: a program of its own, or the app itself.
func (p *Proposal) findRelay() {
	type publisher struct {
		*program
		calls []publish
		score int
	}
	var list []publisher
	var own []publish
	if p.app != nil {
		own = publishes(p.app.files)
	}
	for _, prog := range p.programs {
		if prog == p.app || !prog.mayBe(relayName()) {
			continue
		}
		x := publisher{prog, publishes(prog.files), 0}
		if len(x.calls) == 0 {
			continue
		}
		if prog.word != "" || relayName().MatchString(prog.entry) {
			x.score += 5
		}
		if prog.word == "" && len(find(prog.files, subscribes())) > 0 {
			x.score -= 3
		}
		// What only shares the app's own files is not known to be the relay.
		shared := !slices.ContainsFunc(x.calls, func(c publish) bool {
			return !slices.ContainsFunc(own, func(o publish) bool { return o.source == c.source })
		})
		if len(own) > 0 && shared && x.score < 5 {
			continue
		}
		if prog.lang != golang && slices.ContainsFunc(routesOf(prog.files), func(r route) bool { return r.method == "POST" }) {
			x.score -= 5
		}
		list = append(list, x)
	}
	slices.SortStableFunc(list, func(a, b publisher) int { return b.score - a.score })
	if p.app != nil {
		if c, ok := p.commandFor(p.app, true); ok {
			p.takeRelay(p.app, own, c.words, fmt.Sprintf("%s starts it so", c.where))
			return
		}
	}
	switch {
	case len(list) > 0 && list[0].score > -3:
		x := list[0]
		start, how := x.start, fmt.Sprintf("%s (%s) publishes at %s", x.where, x.how, x.calls[0].where())
		if c, ok := p.commandFor(x.program, true); ok {
			start = c.words
		}
		p.takeRelay(x.program, x.calls, start, how)
		for _, other := range list[1:] {
			p.notes[Relay] = append(p.notes[Relay], fmt.Sprintf("also publishes: %s (%s)", other.entry, other.calls[0].where()))
		}
	case len(own) > 0:
		p.m.Relay = targets.Relay{InApp: true}
		p.relay, p.calls, p.callers = p.app, own, p.app.files
		notes := []string{fmt.Sprintf("the service itself publishes (%s)", own[0].where())}
		if threads := find(p.app.files, aThread()); len(threads) > 0 {
			notes = append(notes, fmt.Sprintf("in the background (%s)", threads[0].where()))
		}
		p.found(Relay, notes...)
	default:
		p.calls = publishes(codeIn(p.t.files))
		p.lacks(Relay, "no program here publishes to "+Brokers("or"))
	}
	if p.relay != nil && p.relay != p.app {
		p.consumerNotes()
	}
}

func (p *Proposal) takeRelay(prog *program, calls []publish, start []string, how string) {
	p.relay, p.calls, p.callers = prog, calls, prog.files
	p.m.Relay = targets.Relay{Process: targets.Process{Start: slices.Clone(start), Dir: prog.dir}}
	for _, b := range prog.build {
		if !slices.ContainsFunc(p.m.Build, func(c targets.Command) bool { return slices.Equal(c.Run, b.Run) && c.Dir == b.Dir }) {
			p.m.Build = append(p.m.Build, b)
		}
	}
	p.found(Relay, append([]string{how}, prog.notes...)...)
}

// consumerNotes tells of a program that reads events: init does not ask for one.
func (p *Proposal) consumerNotes() {
	for _, prog := range p.programs {
		if prog == p.app || prog == p.relay || !prog.mayBe(consumerWord()) {
			continue
		}
		if hits := find(prog.files, subscribes()); len(hits) > 0 {
			name := prog.entry
			if prog.word != "" {
				name = joinWords(prog.start)
			}
			p.also = append(p.also, fmt.Sprintf("%s subscribes to events (%s) and looks like a consumer of yours. Without the key consumer the harness's own applies the events; docs/manifest.md says how to have yours judged too", name, hits[0].where()))
			return
		}
	}
}

// findTopic finds what the service publishes to, where it does not take it from outside.
func (p *Proposal) findTopic() {
	if p.callers == nil {
		return
	}
	kind := cmp.Or(p.m.Broker.Kind, natsKind)
	elsewhere := func(c publish) bool { return c.kind != "" && c.kind != kind }
	if slices.ContainsFunc(p.calls, func(c publish) bool { return !elsewhere(c) }) {
		p.calls = slices.DeleteFunc(p.calls, elsewhere)
	}
	switch kind {
	case rabbitKind:
		p.findExchange()
	case kafkaKind:
		p.followTopic(kafkaTopics())
	case sqsKind:
		p.findQueue()
	default:
		p.findSubject()
	}
}

// findSubject finds the subjects of a service that publishes to NATS, and a stream that it makes itself.
func (p *Proposal) findSubject() {
	started := p.callers // the files of what runs in a trial
	if p.app != nil {
		started = slices.Concat(started, p.app.files)
	}
	made, own := p.streamMade(started)
	told := p.toldTopic()
	if told && !own {
		return
	}
	var subjects []string
	var where Place
	if !told {
		subjects, where = subjectsOf(p.calls, p.callers)
	}
	if len(subjects) == 0 && p.outbox != nil && len(made.subjects) == 0 {
		subjects, where = p.storedSubjects()
	}
	switch {
	case len(subjects) > 0:
		p.m.Broker.Topics = subjects
		p.found(Topic, fmt.Sprintf("%s, where the subject stands in the text", where))
	case !told && len(made.subjects) == 0:
		p.lacks(Topic, "the subject that it publishes to; have it read "+targets.EnvTopic+", or name the subject here: topics: [orders.placed]")
	}
	if own {
		p.takeStream(made, subjects, where, told)
	}
}

// findLedgers finds the queries for committed orders and for what is to be published.
func (p *Proposal) findLedgers() {
	switch {
	case p.orders == nil && p.hasToken:
		p.lacks(Committed, "no table that keeps orders: no CREATE TABLE that looks like it")
	case p.orders == nil:
		p.lacks(Committed, "no table that keeps orders")
	case !p.hasToken:
		p.lacks(Committed, fmt.Sprintf("which column of %s (%s) keeps the order's name", p.orders.name, p.orders.where))
	default:
		p.m.Committed = "SELECT " + quoted(p.token.column.name)
		if key := p.orders.primaryKey(); key != "" && key != p.token.column.name {
			p.m.Committed += ", " + quoted(key)
		}
		p.m.Committed += " FROM " + quoted(p.orders.name)
		p.found(Committed, fmt.Sprintf("%s, the table %s", p.orders.where, p.orders.name))
	}
	if p.outbox == nil {
		p.lacks(Pending, "no table that looks like an outbox")
		return
	}
	condition, where, ok := unpublished(*p.outbox, p.t.of(golang, python, node, java, sqlText))
	if !ok {
		p.lacks(Pending, fmt.Sprintf("how the rows of %s (%s) that are still to be published are told from the others", p.outbox.name, p.outbox.where))
		return
	}
	p.m.Pending = "SELECT count(*) FROM " + quoted(p.outbox.name)
	if condition == "" {
		p.found(Pending, fmt.Sprintf("%s deletes rows that were published", where))
		return
	}
	p.m.Pending += " WHERE " + condition
	p.found(Pending, where.String())
}

// findEvent finds how an event is read.
func (p *Proposal) findEvent() {
	b := bodyOf(p.calls, p.inserts, p.outbox, codeIn(p.t.files))
	unread := ""
	if hits := find(p.callers, encoded()); p.m.Broker.Kind == kafkaKind && len(hits) > 0 {
		b, unread = body{}, fmt.Sprintf("; the bodies are no plain JSON (%s), and the harness cannot read them", hits[0].where())
	}
	if own := p.ownLiterals(); len(own) > 0 && unread == "" {
		b.stored = own
	}
	order := cmp.Or(b.orderRule(p.token, p.hasToken, p.orders), p.header(orderHeader()), keyRule(p.calls, p.namesOrder))
	p.m.Event.Order = order.text
	p.noteRule(EventOrder, order, "no key of what is published looks like the order's"+unread)

	namesEvent := func(name string) bool { return name != "id" && name != "uuid" && eventIDName().MatchString(name) }
	id := cmp.Or(b.idRule(order, idHeader(p.calls, p.m.Broker.Kind, p.callers)), keyRule(p.calls, namesEvent))
	if p.m.Broker.Kind == sqsKind {
		unread += forDeduplication(p.callers)
	}
	p.m.Event.ID = id.text
	p.noteRule(EventID, id, "no header and no key of what is published looks like the event's id"+unread)
}

// noteRule says of a part where its rule was found, or else what was looked for in vain.
func (p *Proposal) noteRule(part Part, r rule, inVain string) {
	switch {
	case r.text == "" && len(p.calls) == 0:
		p.lacks(part, "nothing that publishes was found, so that no event can be looked at")
	case r.text == "":
		p.lacks(part, inVain)
	case r.where.File == "":
		p.found(part, "as app.sql writes it")
	default:
		p.found(part, r.where.String())
	}
	if r.guess != "" {
		p.notes[part] = append(p.notes[part], r.guess)
	}
}
