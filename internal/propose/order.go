package propose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// candidate is a route that may take orders, and how likely that is.
type candidate struct {
	route
	program *program
	score   int
}

var (
	orderWord  = lazily(`(?i)order`)
	buyWord    = lazily(`(?i)checkout|purchase|buy|place|booking|payment|cart|transfer|invoice`)
	besideWord = lazily(`(?i)login|auth|token|session|webhook|health|test|signup|register|user|customer|metrics|admin|cancel|refund`)
	healthPath = lazily(`(?i)^(?:/api)?(?:/v\d+)?/(?:healthz?|readyz?|readiness|livez|liveness|live|alive|ping|_health|health/ready|health/live|healthcheck|health-check)/?$`)
	hardPort   = lazily(`(?:HTTPServer\(\s*\(\s*[^,\n]*,\s*|\bport\s*=\s*|\.listen\(\s*|ListenAndServe\(\s*"[\w.]*:|\.Run\(\s*"[\w.]*:|\.Start\(\s*"[\w.]*:|server\.port\s*[=:]\s*)(\d{2,5})\b`)
	readsPort  = lazily(`\bPORT\b`)
)

// findOrder finds how an order gets in, and which program takes it.
func (p *Proposal) findOrder() {
	for _, prog := range p.programs {
		if !prog.mayBe(appWord()) {
			continue
		}
		for _, r := range routesOf(prog.files) {
			if r.method == "POST" || withID().MatchString(r.path) && r.method == "PUT" {
				p.routes = append(p.routes, candidate{r, prog, p.likely(r, prog)})
			}
		}
	}
	slices.SortStableFunc(p.routes, func(a, b candidate) int { return b.score - a.score })
	if len(p.routes) > 0 && (goodPath().MatchString(p.routes[0].path) || withID().MatchString(p.routes[0].path)) && p.routes[0].score > -5 {
		p.takeRoute(p.routes[0])
		return
	}
	for _, prog := range p.programs {
		for _, h := range find(prog.files, stdinLines()) {
			if containsAny(h.text, "abort", `"op"`, `'op'`) {
				p.m.App.Stdio = true
				p.found(Order, fmt.Sprintf("%s reads requests from its standard input: docs/stdio.md says what they are", h.where()))
				if p.token, p.hasToken = tokenOf([]field{{name: "order", kind: "unknown"}}, p.orders, p.inserts); !p.hasToken {
					p.bestColumn()
				}
				p.startBy(prog)
				return
			}
		}
	}
	if p.proposeSQL() {
		return
	}
	what := "no route that takes POST"
	switch {
	case len(p.t.files) == 0:
		what = "no file in this folder can be read by init (Go, Python, JavaScript, Java, SQL, compose files)"
	case len(p.programs) == 0:
		what = "no program that can be started, and no tables to write orders into"
	}
	p.lacks(Order, what)
	p.lacks(Start, "what takes the orders was not found")
}

// likely tells how likely a route is the one that places orders.
func (p *Proposal) likely(r route, prog *program) int {
	score := 0
	switch {
	case orderWord().MatchString(r.path):
		score += 10
	case buyWord().MatchString(r.path):
		score += 6
	}
	if besideWord().MatchString(r.path) {
		score -= 8
	}
	switch _, id := r.named(); {
	case len(id) > 0 && p.orders != nil:
		score -= 10 // it may change an order that is there
		if _, kept := tokenOf(id, p.orders, p.written()); !kept {
			score -= 10 // it does
		}
	case !goodPath().MatchString(r.path):
		score -= 20 // it has parameters
	}
	score -= strings.Count(strings.Trim(r.path, "/"), "/")
	switch {
	case p.orders != nil && slices.ContainsFunc(p.inserts, func(x insert) bool {
		return sameTable(x.table, p.orders.name) && slices.Contains(prog.files, x.source)
	}):
		score += 3
	case r.anyPath():
		score -= 20 // nothing says that it is about orders
	}
	return score
}

// takeRoute proposes the request for a route.
func (p *Proposal) takeRoute(c candidate) {
	request := targets.Request{HTTP: c.method + " " + c.path}
	fields := fieldsOf(c.route, c.program.files)
	above, id := c.named()
	if p.token, p.hasToken = tokenOf(id, p.orders, p.written()); !p.hasToken {
		p.token, p.hasToken = p.tokenAmong(fields)
	}
	notes := []string{fmt.Sprintf("%s takes it", c.where)}
	switch {
	case c.anyPath() && len(id) > 0:
		notes = append(notes, above+" is made up: it looks only at what stands behind it")
	case c.anyPath(), c.path == "/" && c.s.has("do_POST"):
		notes = append(notes, "it looks at no path")
	}
	for _, f := range id {
		value, _ := p.valueFor(f)
		request.HTTP = c.method + " " + above + "/" + strings.Trim(value, `"`)
		fields = slices.DeleteFunc(fields, func(other field) bool { return other.name == f.name })
	}
	if p.hasToken {
		body, made := p.bodyFor(fields)
		request.Body = body
		as := "the order's name"
		if p.token.uuid {
			as = "a UUID that stands for it"
		}
		part := "the field"
		if len(id) > 0 && id[0].name == p.token.field.name {
			part = "the path's"
		}
		text := fmt.Sprintf("%s %s (%s) gets %s", part, p.token.field.name, p.token.field.where, as)
		if p.orders != nil {
			text += fmt.Sprintf(", which the column %s of %s keeps (%s)", p.token.column.name, p.orders.name, p.token.column.where)
		}
		notes = append(notes, text)
		if len(made) > 0 {
			notes = append(notes, "made up, see that the service takes them: "+strings.Join(made, ", "))
		}
	}
	for _, other := range p.routes {
		if other.path != c.path && len(notes) < 8 && readable(other.path) {
			notes = append(notes, fmt.Sprintf("also takes %s: %s (%s)", other.method, other.path, other.where))
		}
	}
	p.m.App.Place, p.m.App.SQL, p.m.App.Stdio = []targets.Request{request}, nil, false
	switch {
	case p.hasToken:
		p.found(Order, notes...)
	case len(fields) == 0:
		p.lacks(Order, fmt.Sprintf("which fields the body of %s %s has (%s)", c.method, c.path, c.where), notes...)
	default:
		var names []string
		for _, f := range fields {
			names = append(names, f.name)
		}
		p.lacks(Order, fmt.Sprintf("which field of %s %s the order's row keeps as a text or a UUID; the body has %s (%s)", c.method, c.path, strings.Join(names, ", "), c.where), notes...)
	}
	p.startBy(c.program)
}

// written are the rows that programs write, by statements and by models.
func (p *Proposal) written() []insert { return slices.Concat(p.inserts, p.made) }

// tokenAmong finds the field that the order's row keeps: by its name alone, where no table is known.
func (p *Proposal) tokenAmong(fields []field) (best token, ok bool) {
	if p.orders != nil {
		return tokenOf(fields, p.orders, p.written())
	}
	score := 0
	for _, f := range fields {
		c := column{name: snake(f.name), kind: "text"}
		if f.kind == "uuid" {
			c.kind = "uuid"
		}
		if n := worth(c); n >= 60 && n > score && (f.kind == "unknown" || f.kind == "text" || f.kind == "uuid") {
			best, score = token{field: f, column: c, uuid: c.isUUID()}, n
		}
	}
	return best, score > 0
}

// startBy takes a program for the app, and proposes how it is started, and when it is ready.
func (p *Proposal) startBy(prog *program) {
	p.app = prog
	start := prog.start
	how := fmt.Sprintf("%s (%s)", prog.where, prog.how)
	if c, ok := p.commandFor(prog, false); ok {
		start, how = c.words, fmt.Sprintf("%s starts it so", c.where)
	}
	p.m.App.Start, p.m.App.Dir = slices.Clone(start), prog.dir
	p.m.Build = prog.build
	notes := append([]string{how}, prog.notes...)
	if len(p.m.App.Place) > 0 {
		notes = append(notes, p.portNotes(prog)...)
	}
	p.found(Start, notes...)
	p.findReady(prog)
}

func (p *Proposal) findReady(prog *program) {
	p.found(Ready)
	p.m.App.Ready = targets.Ready{}
	for _, r := range routesOf(prog.files) {
		if r.method == "GET" && healthPath().MatchString(r.path) {
			p.m.App.Ready.Get = r.path
			p.found(Ready, r.where.String())
			return
		}
	}
	if where, ok := dependencyOf(p.t, prog, "starter-actuator"); ok {
		p.m.App.Ready.Get = "/actuator/health"
		p.found(Ready, where.String()+" (Spring Boot Actuator)")
	}
}

// portNotes warns where a service does not listen where it is told to.
func (p *Proposal) portNotes(prog *program) []string {
	if prog.lang == java || strings.Contains(strings.Join(p.m.App.Start, " "), portNumber) {
		return nil
	}
	for _, v := range variablesOf(prog.files) {
		if t := p.valueOf(v); t == portNumber || t == localPort || v.name == "PORT" {
			return nil
		}
	}
	if hits := find(prog.files, hardPort()); len(hits) > 0 {
		return []string{fmt.Sprintf("NOT FOUND: where the service learns its port. %s listens on %s: have it read the variable PORT instead", hits[0].where(), hits[0].group(1))}
	}
	if len(find(prog.files, readsPort())) == 0 {
		return []string{"NOT FOUND: where the service learns its port: have it listen on the variable PORT, on 127.0.0.1"}
	}
	return nil
}

var relayName = lazily(`(?i)relay|outbox|publish|dispatch|forward|worker|poller|sender|pump`)

// commandFor finds a command in a Procfile or a compose file that gives a program more
// than its name: several roles may be one program.
func (p *Proposal) commandFor(prog *program, relay bool) (namedCommand, bool) {
	for _, c := range p.set.commands {
		if relayName().MatchString(c.name+" "+strings.Join(c.words, " ")) != relay || !prog.mentions(c.words) || prog.lang == golang || !simpleStart(c.words) {
			continue
		}
		last := slices.IndexFunc(c.words, func(w string) bool { return prog.mentions([]string{w}) })
		if extra := c.words[last+1:]; len(extra) > 0 && prog.start[0] != "java" && !strings.Contains(strings.Join(prog.start, " "), portNumber) {
			return namedCommand{c.name, append(slices.Clone(prog.start), extra...), c.where}, true
		}
	}
	return namedCommand{}, false
}
