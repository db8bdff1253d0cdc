package propose

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/targets"
)

// SchemaFile is the JSON schema that a manifest's first line names for editors.
const SchemaFile = "outboxtest.schema.json"

// page writes YAML.
type page struct{ strings.Builder }

func (w *page) line(format string, args ...any) { fmt.Fprintf(&w.Builder, format+"\n", args...) }

// width is how wide comments are.
const width = 100

// comment writes comments, each in as many lines as it takes.
func (w *page) comment(indent int, texts ...string) {
	margin := strings.Repeat(" ", indent) + "#"
	for _, text := range texts {
		line := margin
		for word := range strings.FieldsSeq(printable(text)) {
			if len(line)+1+len(word) > width && line != margin {
				w.line("%s", line)
				line = margin + "  "
			}
			line += " " + word
		}
		w.line("%s", line)
	}
}

// section begins a key at the top: with what it is for, and why it is what it is.
func (w *page) section(about string, why ...string) {
	w.line("")
	w.comment(0, about)
	w.comment(0, why...)
}

// word writes a key below one at the top, unless its value is empty.
func (w *page) word(key, value string) {
	if value != "" {
		w.line("  %s: %s", key, word(value))
	}
}

// list writes such a key whose value is a list.
func (w *page) list(key string, values []string) {
	if len(values) > 0 {
		w.line("  %s: %s", key, list(values))
	}
}

// printable is a text without what a comment cannot hold.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) && r != 0xFEFF {
			return r
		}
		return ' '
	}, text)
}

// plainWord is a scalar that needs no quotes anywhere.
var plainWord = lazily(`^(?:--?)?[A-Za-z_./][A-Za-z0-9_./=-]*$`)

// plainRequest is the method and the path of a request, which need no quotes either.
var plainRequest = lazily(`^(?:GET|POST) /[\w./-]*$`)

// word is a scalar, quoted where it has to be.
func word(text string) string {
	if plainRequest().MatchString(text) {
		return text
	}
	if plainWord().MatchString(text) && !slices.Contains([]string{"true", "false", "null", "yes", "no", "on", "off", "y", "n", ".inf", ".nan"}, strings.ToLower(text)) {
		if _, err := strconv.ParseFloat(text, 64); err != nil {
			return text
		}
	}
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) || r == 0xFEFF || r == unicode.ReplacementChar }) {
		return strconv.QuoteToASCII(string([]rune(text))) // YAML has all escapes of Go, but none for a byte that is no UTF-8
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// sentence is a scalar that stands alone behind its key, such as a statement.
func sentence(text string) string {
	plain := text != "" && text[0] >= 'A' && text[0] <= 'Z' && !containsAny(text, ": ", " #") && text == strings.TrimSpace(text) &&
		!strings.HasSuffix(text, ":") && strings.Contains(text, " ")
	if plain && !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > 0x7e }) {
		return text
	}
	return word(text)
}

func list(words []string) string {
	var quoted []string
	for _, w := range words {
		quoted = append(quoted, word(w))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// render writes the manifest as it stands.
func (p *Proposal) render(name string) string {
	w := &page{}
	m := p.m
	w.line("# yaml-language-server: $schema=./%s", SchemaFile)
	w.line("#")
	w.comment(0, "Written by outboxtest init from what it found in this folder: the comments say where. Nothing was tried yet when it was written. Where it says NOT FOUND, or made up, look first.")
	w.comment(0, "Try it step by step: outboxtest doctor "+name)
	w.comment(0, "Test it: outboxtest run "+name+" --quick (without --quick: the whole sweep)")
	w.comment(0, "Every key: docs/manifest.md of outboxtest")
	w.comment(0, p.also...)
	w.line("name: %s", word(m.Name))
	p.renderBuild(w)
	p.renderSchema(w)
	p.renderBroker(w)
	p.renderApp(w)
	p.renderRelay(w)
	w.section("The committed orders: the column that keeps the harness's token, and the row's own id.", p.Why(Committed)...)
	w.line("committed: %s", sentence(m.Committed))
	w.section("How many events the relay has still to publish, those included that it has claimed. With it trials are shorter.", p.Why(Pending)...)
	if m.Pending == "" {
		w.line("# pending: SELECT count(*) FROM outbox WHERE published_at IS NULL")
	} else {
		w.line("pending: %s", sentence(m.Pending))
	}
	w.section("How an event names its order (by the token, its UUID, or the row's own id), and where it carries its id, which is the same in every repeat.")
	w.line("event:")
	w.comment(2, p.Why(EventOrder)...)
	w.line("  order: %s", word(m.Event.Order))
	w.comment(2, p.Why(EventID)...)
	w.line("  id: %s", word(m.Event.ID))
	w.comment(2, "Other messages than those of orders? when: 'body:$.type == OrderPlaced'")
	w.section("The promise: with everything healthy an event is out within three polls and two seconds. A lease or a poll that takes longer wants more; outboxtest doctor measures it.")
	w.line("# drain: {polls: 3, seconds: 2}")
	w.section("What your documentation does not promise: at most so many relays, or a process that ends when a server fails it and counts on a supervisor.")
	w.line("# limits: {replicas: 1, exits-on-error: true}")
	return w.String()
}

func (p *Proposal) renderBuild(w *page) {
	if len(p.m.Build) == 0 {
		return
	}
	w.section("Run once, before anything else.")
	w.line("build:")
	for _, c := range p.m.Build {
		if c.Dir == "" {
			w.line("  - %s", list(c.Run))
			continue
		}
		w.line("  - {run: %s, dir: %s}", list(c.Run), word(c.Dir))
	}
}

func (p *Proposal) renderSchema(w *page) {
	s := p.m.Schema
	w.section("How the tables are made: once, in a database that every trial gets a copy of.", p.Why(Schema)...)
	switch {
	case s.ByApp:
		w.line("schema: by app")
	case len(s.Run) > 0:
		w.line("schema:")
		w.list("files", s.Files)
		w.list("run", s.Run)
		w.word("dir", s.Dir)
		renderEnv(w, p.env[Schema])
	case len(s.Files) > 4:
		w.line("schema:")
		for _, f := range s.Files {
			w.line("  - %s", word(f))
		}
	case len(s.Files) > 0:
		w.line("schema: %s", list(s.Files))
	default:
		w.line("# schema: [schema.sql]")
	}
}

func (p *Proposal) renderApp(w *page) {
	a := p.m.App
	if len(a.SQL) > 0 {
		w.section("What writes orders: these statements, in one transaction for each order.", p.Why(Order)...)
		w.line("app:")
		w.line("  sql:")
		for _, statement := range a.SQL {
			w.line("    - %s", sentence(statement))
		}
		return
	}
	w.section("What takes orders.")
	w.line("app:")
	p.renderProcess(w, a.Process, Start)
	if ready := a.Ready; ready != (targets.Ready{}) {
		w.comment(2, append([]string{"It gets orders as soon as this works."}, p.Why(Ready)...)...)
		w.line("  ready: %s", readyWord(ready))
	} else if len(a.Place) > 0 {
		w.comment(2, "It gets orders as soon as its port takes connections. Is there a better sign? ready: GET /healthz")
	}
	w.comment(2, p.Why(Order)...)
	switch {
	case a.Stdio:
		w.line("  stdio: true")
	case len(a.Place) > 0:
		w.line("  place:")
		w.line("    http: %s", word(a.Place[0].HTTP))
		if a.Place[0].Body != "" {
			w.line("    body: %s", word(a.Place[0].Body))
		}
		w.comment(4, "Does it want a header, a login, another status than a 2xx? headers, a list of requests, accepted: see docs/manifest.md")
	}
}

func readyWord(r targets.Ready) string {
	switch {
	case r.Get != "":
		return word("GET " + r.Get)
	case r.Port:
		return "port"
	}
	return "{log: " + word(r.Log) + "}"
}

func (p *Proposal) renderRelay(w *page) {
	w.section("What publishes.")
	if p.m.Relay.InApp {
		w.comment(0, p.Why(Relay)...)
		w.line("relay: app")
		return
	}
	w.line("relay:")
	p.renderProcess(w, p.m.Relay.Process, Relay)
}

func (p *Proposal) renderProcess(w *page, process targets.Process, part Part) {
	w.comment(2, p.Why(part)...)
	w.list("start", process.Start)
	w.word("dir", process.Dir)
	renderEnv(w, p.env[part])
}

func renderEnv(w *page, env []entry) {
	if envOf(env) != nil {
		w.line("  env:")
	} else if len(env) > 0 {
		w.line("  # env:")
	}
	for _, e := range env {
		if e.off {
			w.line("    # %s: ''   # %s", e.name, printable(e.comment))
			continue
		}
		w.line("    %s: %s   # %s", word(e.name), word(e.value), printable(e.comment))
	}
}
