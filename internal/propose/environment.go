package propose

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// entry is a variable of a role's environment, as the manifest shows it.
type entry struct {
	name, value, comment string
	// off: it is not known what the variable wants, so that its line is a comment.
	off bool
}

var (
	noArguments   = lazily(`\b(?:psycopg2?\.connect|new\s+(?:\w+\.)?(?:Pool|Client|PrismaClient)|psycopg\.AsyncConnection\.connect|asyncpg\.(?:connect|create_pool))\(\s*(?:["']{2})?\s*\)|pgx(?:pool)?\.(?:New|Connect)\(\s*\w+\s*,\s*""`)
	fixedPostgres = lazily(`['"` + "`" + `](?:jdbc:)?postgres(?:ql)?(?:\+\w+)?://`)
	fixedBroker   = lazily(`['"` + "`" + `](?:nats|amqps?)://`)
	usesNodeNATS  = lazily(`(?:require\(|from\s*)\s*['"](?:nats|@nats-io/[\w-]+)['"]`)
	springAddress = lazily(`(?m)^[ \t]*([a-z][\w.-]*(?:url|server|servers))\s*=\s*(nats://\S+)`)
	springRabbit  = lazily(`org\.springframework\.amqp|spring\.rabbitmq\.|(?m)^[ \t]+rabbitmq:`)
	dataSource    = lazily(`datasource`)
	serverAddress = lazily(`\.Postgres\b`)
)

// sample is what is known of a variable's value.
func (p *Proposal) sample(v variable) string { return cmp.Or(v.sample, p.set.examples[v.name].value) }

// valueOf is what a variable has to hold; empty: not known.
func (p *Proposal) valueOf(v variable) string {
	value := template(p.m.Broker.Kind, v.name, p.sample(v))
	switch name := wordsOfName(v.name); {
	case value == "" && name.last() == "PORT" && name.whose() == wordsOfName(p.m.Name).whose():
		return portNumber // SHOP_PORT of a service called shop
	case value == topicName && p.differing:
		return ""
	case p.m.Broker.Kind == sqsKind:
		return queueValue(value, v.name, p.callers)
	}
	return value
}

// findEnvironment proposes the environments of the roles.
func (p *Proposal) findEnvironment() {
	var app, relay []entry
	if len(p.m.App.SQL) == 0 {
		app = p.environmentOf(p.app, Start, &p.m.App.Process, p.m.Relay.InApp)
		p.m.App.Env = p.keepEnvironment(Start, app)
	}
	if !p.m.Relay.InApp {
		relay = p.environmentOf(p.relay, Relay, &p.m.Relay.Process, true)
		p.m.Relay.Env = p.keepEnvironment(Relay, relay)
	}
	if len(p.m.Schema.Run) > 0 {
		p.env[Schema] = p.migrationEnvironment(slices.Concat(app, relay))
		p.m.Schema.Env = envOf(p.env[Schema])
	}
}

// keepEnvironment keeps the variables that were given and those that were found for the process
// of a part, and returns what the process gets.
func (p *Proposal) keepEnvironment(part Part, found []entry) map[string]string {
	var given []entry
	for name, value := range p.givenEnv {
		given = append(given, entry{name: name, value: value, comment: "given"})
	}
	p.env[part] = byName(append(given, found...))
	return envOf(p.env[part])
}

// byName sorts entries, and keeps the first of each name.
func byName(list []entry) []entry {
	slices.SortStableFunc(list, func(a, b entry) int { return strings.Compare(a.name, b.name) })
	return slices.CompactFunc(list, func(a, b entry) bool { return a.name == b.name })
}

// anyValue tells whether the value of an entry has a text in it.
func anyValue(list []entry, text string) bool {
	return slices.ContainsFunc(list, func(e entry) bool { return strings.Contains(e.value, text) })
}

func envOf(list []entry) map[string]string {
	var env map[string]string
	for _, e := range list {
		if !e.off {
			if env == nil {
				env = map[string]string{}
			}
			env[e.name] = e.value
		}
	}
	return env
}

// environmentOf proposes the environment of a program, and adds the flags that it takes
// to its command.
func (p *Proposal) environmentOf(prog *program, part Part, process *targets.Process, publishes bool) []entry {
	note := func(format string, args ...any) {
		p.notes[part] = append(p.notes[part], fmt.Sprintf(format, args...))
	}
	if prog == nil {
		if len(process.Start) > 0 {
			note("it is no program of this folder, so that nobody knows what it reads: %s, %s, %s and %s are set", targets.EnvPostgresURL, targets.EnvBrokerURL, targets.EnvTopic, targets.EnvPort)
		}
		return nil
	}
	var list []entry
	postgres, broker := false, false
	byNode := find(prog.files, usesNodeNATS())
	for _, v := range variablesOf(prog.files) {
		value := p.valueOf(v)
		if len(byNode) > 0 && value == brokerURL {
			value = brokerAddr // nats.js reads no user from a URL, nor the port behind one
		}
		postgres = postgres || strings.Contains(value, "{{.Postgres.") || v.name == targets.EnvPostgresURL
		broker = broker || strings.Contains(value, "{{.Broker.") || v.name == targets.EnvBrokerURL
		if v.flag != "" {
			if strings.Contains(value, "{{") && !mentionsFlag(process.Start, v.flag) {
				process.Start = append(process.Start, v.flag+"="+value)
				note("%s takes %s", v.where, v.flag)
			}
			continue
		}
		if e, ok := p.entryFor(v, value); ok {
			list = append(list, e)
		}
	}
	if prog.lang == java {
		list = append(list, springEntries(prog, list, p.m.Broker.Kind)...)
		postgres = postgres || anyValue(list, "{{.Postgres.")
		broker = broker || anyValue(list, "{{.Broker.")
	}
	if hits := find(prog.files, noArguments()); !postgres && len(hits) > 0 {
		for _, part := range []string{"Host", "Port", "User", "Password", "Database"} {
			list = append(list, entry{name: "PG" + strings.ToUpper(part), value: "{{.Postgres." + part + "}}", comment: hits[0].where().String() + " names no address, so that the client takes these"})
		}
	} else if !postgres {
		missingAddress(prog, "PostgreSQL", fixedPostgres(), targets.EnvPostgresURL, note)
	}
	switch kind := p.m.Broker.Kind; {
	case !publishes:
	case kind == sqsKind:
		list = append(list, sqsEntries(prog, list, note)...)
	case kind == kafkaKind:
		kafkaNotes(prog, broker, note)
	case !broker && len(byNode) > 0:
		note("NOT FOUND: where it learns the address of the broker: have it read a variable, and give that {{.Broker.Addr}} under env (%s: nats.js reads no user from a URL)", byNode[0].where())
	default:
		if !broker {
			missingAddress(prog, "the broker", fixedBroker(), targets.EnvBrokerURL, note)
		}
		if kind == rabbitKind && lacksVirtualHost(list) {
			note("NOT FOUND: where it learns the virtual host, of which each trial has one of its own: have it read %s, which is set", targets.EnvStream)
		}
	}
	return byName(list)
}

func mentionsFlag(words []string, flag string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return w == flag || strings.HasPrefix(w, flag+"=") })
}

// missingAddress notes that a program is not told where a server is.
func missingAddress(prog *program, server string, fixed *regexp.Regexp, variable string, note func(string, ...any)) {
	if hits := find(prog.files, fixed); len(hits) > 0 {
		note("NOT FOUND: where it learns the address of %s. %s has one in its text: have it read %s, which is set", server, hits[0].where(), variable)
		return
	}
	note("NOT FOUND: where it learns the address of %s: have it read %s, which is set, or name its variable under env", server, variable)
}

// entryFor is the line of a variable, if it has one.
func (p *Proposal) entryFor(v variable, value string) (entry, bool) {
	e := entry{name: v.name, value: value, comment: v.where.String()}
	if !variableName().MatchString(v.name) || strings.HasPrefix(v.name, "OUTBOXTEST_") || v.name == targets.EnvPort || aboutMachine(v.name) {
		return entry{}, false
	}
	example, has := p.set.examples[v.name]
	switch {
	case p.m.Broker.Kind == kafkaKind && loginOfKafka(v.name):
		e.off, e.comment = true, e.comment+" reads it; the harness's Kafka has neither a login nor TLS"
	case value != "":
	case has && !example.private:
		e.value = manifest.Escape(example.value)
		e.comment += ", its value from " + example.where.String()
	case has:
		e.off, e.comment = true, e.comment+" reads it; "+example.where.String()+" has a value, which is not copied: it may be a secret"
	case v.needed:
		e.off, e.comment = true, e.comment+" reads it, and nothing here says what it wants"
	default:
		return entry{}, false
	}
	return e, true
}

// aboutMachine are variables that every process has anyway, or that change nothing.
func aboutMachine(name string) bool {
	return slices.Contains([]string{"HOME", "PATH", "USER", "HOSTNAME", "TMPDIR", "LANG", "TZ", "NODE_ENV", "LOG_LEVEL", "DEBUG", "PYTHONUNBUFFERED", "PWD", "SHELL", "TERM", "CI", "DJANGO_SETTINGS_MODULE"}, name)
}

// springEntries are the variables that Spring Boot reads by itself, beside those that are known.
func springEntries(prog *program, known []entry, kind string) []entry {
	if !slices.ContainsFunc(prog.files, func(s *source) bool { return s.has("org.springframework") }) {
		return nil
	}
	var list []entry
	configuration := only(prog.files, properties)
	at := prog.where.String()
	if hits := find(configuration, dataSource()); len(hits) > 0 {
		at = hits[0].where().String()
	}
	if !anyValue(known, "{{.Postgres.") {
		list = append(list,
			entry{name: "SPRING_DATASOURCE_URL", value: "jdbc:postgresql://{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}?sslmode=disable", comment: at},
			entry{name: "SPRING_DATASOURCE_USERNAME", value: "{{.Postgres.User}}", comment: at},
			entry{name: "SPRING_DATASOURCE_PASSWORD", value: "{{.Postgres.Password}}", comment: at})
	}
	if hits := find(prog.files, springRabbit()); kind == rabbitKind && len(hits) > 0 && !anyValue(known, brokerURL) {
		// It goes before the host, the user and the virtual host of other properties.
		list = append(list, entry{name: "SPRING_RABBITMQ_ADDRESSES", value: brokerURL, comment: hits[0].where().String()})
	}
	switch {
	case anyValue(known, "{{.Broker."):
	case kind == kafkaKind:
		list = append(list, springKafka(prog)...)
	default:
		for _, h := range find(configuration, springAddress()) {
			list = append(list, entry{name: variableOfProperty(h.group(1)), value: brokerURL, comment: h.where().String()})
		}
	}
	if !anyValue(known, portNumber) && !slices.ContainsFunc(configuration, func(s *source) bool { return s.has("${PORT") }) {
		list = append(list, entry{name: "SERVER_PORT", value: portNumber, comment: "Spring Boot listens there"})
	}
	return list
}

// lacksVirtualHost tells whether a client of RabbitMQ is told a host and no virtual host.
func lacksVirtualHost(list []entry) bool {
	return !anyValue(list, brokerURL) && !anyValue(list, streamName) && (anyValue(list, "{{.Broker.Host}}") || anyValue(list, brokerAddr))
}

// migrationEnvironment gives a migration command what the roles read of the database.
func (p *Proposal) migrationEnvironment(ofRoles []entry) []entry {
	var list []entry
	add := func(e entry) {
		if serverAddress().MatchString(e.value) && !slices.ContainsFunc(list, func(o entry) bool { return o.name == e.name }) {
			list = append(list, e)
		}
	}
	for _, e := range ofRoles {
		add(e)
	}
	for _, s := range p.t.of(python) {
		if strings.HasSuffix(path.Dir(s.path), "alembic") || path.Base(s.path) == "env.py" {
			for _, v := range variablesOf([]*source{s}) {
				add(entry{name: v.name, value: p.valueOf(v), comment: v.where.String()})
			}
		}
	}
	return list
}
