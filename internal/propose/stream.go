package propose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ownStream is a stream of NATS that a service makes itself.
type ownStream struct {
	name     string // empty: not known
	subjects []string
	where    Place
	notes    []string
}

var (
	// makesStream is the call of a client: nats-py, nats.js, jnats, and nats.go with both of its
	// packages. The stream's configuration is among the arguments, or has a name there.
	makesStream = lazily(`\.(?:add_stream|addStream|AddStream|CreateStream|CreateOrUpdateStream|streams\.add)\(`)
	nameGiven   = lazily(`(?:^|\W)[nN]ame\s*[:=(]\s*`)
	takesGiven  = lazily(`(?:^|\W)(?:[sS]ubjects|addSubjects)\s*[:=(]\s*`)
	listBegins  = lazily(`^(?:\[\]string\s*\{|\[|\w+\.(?:of|asList)\(|new String\[\]\s*\{)`)
	notKept     = lazily(`(?i)retention[^,\n]*?(?:work_?-?queue|interest)`)
	goodStream  = lazily(`^[^\s.*>/\\]{1,255}$`)
	streamTakes = lazily(`^(?:[\w-]+|\*)(?:\.(?:[\w-]+|\*))*(?:\.>)?$`)
)

// streamMade finds the stream that files make for themselves; false: none.
func (p *Proposal) streamMade(files []*source) (ownStream, bool) {
	for _, h := range find(files, makesStream()) {
		if !natsSign().MatchString(h.text) {
			continue
		}
		config := h.configuration()
		text := config.text()
		made := ownStream{where: h.where()}
		if name, ok := config.first(nameGiven()); ok {
			made.name = p.streamName(config.expressionAt(name.end), files, &made)
		} else if shorthand(text, "name") {
			made.name = p.streamName(expression{config.s, config.from, "name"}, files, &made)
		}
		switch takes, ok := config.first(takesGiven()); {
		case ok && h.text[takes.end-1] == '(' && !listBegins().MatchString(h.text[takes.end:config.to]): // subjects("a", "b")
			made.subjects = p.subjectsIn(expression{config.s, takes.end, "[" + config.inBrackets(takes.end-1).text() + "]"}, files)
		case ok:
			made.subjects = p.subjectsIn(config.expressionAt(takes.end), files)
		case shorthand(text, "subjects"):
			made.subjects = p.subjectsIn(expression{config.s, config.from, "subjects"}, files)
		}
		if drops, ok := config.first(notKept()); ok {
			made.notes = append(made.notes, fmt.Sprintf("%s: a stream that drops what is acknowledged cannot be read by the harness: have it keep its messages (retention by limits) in the trial", drops.where()))
		}
		return made, true
	}
	return ownStream{}, false
}

// shorthand tells whether an object of JavaScript has a key that is a variable's name too.
func shorthand(text, name string) bool {
	return regexp.MustCompile(`[{,]\s*` + name + `\s*[,}]`).MatchString(text)
}

// configuration is the text that says what a stream is like: the arguments of the call that
// makes it, or what the last of them was set to.
func (h hit) configuration() span {
	own := h.inside()
	if nameGiven().MatchString(own.text()) || shorthand(own.text(), "name") {
		return own
	}
	for _, text := range slices.Backward(h.arguments()) {
		text = strings.TrimLeft(text, "&*")
		if _, value, named := strings.Cut(text, "="); named {
			text = strings.TrimSpace(value)
		}
		if !variableName().MatchString(text) {
			continue
		}
		set, ok := h.ahead().last(regexp.MustCompile(`\b` + text + `\b[^=;\n]*?:?=\s*`))
		if !ok {
			continue
		}
		from := set.end
		to := from + strings.IndexByte(h.text[from:], ';')
		if open := strings.IndexAny(h.text[from:], "({"); h.lang != java && open >= 0 {
			to = closing(h.text, from+open)
		}
		if to > from {
			return span{h.source, from, to}
		}
	}
	return own
}

// expressionAt is what stands at an offset of the file, up to the comma or the bracket behind it,
// as far as the part reaches.
func (x span) expressionAt(at int) expression {
	text, _ := cutValue(x.s.text[at:x.to], ",;")
	return expression{x.s, at, strings.TrimSpace(text)}
}

// streamName is what a stream is called. Where a variable says it, it is what the variable is
// going to hold.
func (p *Proposal) streamName(e expression, files []*source, made *ownStream) string {
	name := ""
	if v, ok := e.variable(files); ok {
		name = p.willHold(v)
		if name == "" && p.valueOf(v) == streamName {
			name = "EVENTS"
			made.notes = append(made.notes, fmt.Sprintf("the stream's name is made up: %s has no default (%s), and gets this one", v.name, v.where))
		}
	} else if list := e.meanings(files, mostSteps); len(list) > 0 {
		name = list[0].text
	}
	if !goodStream().MatchString(name) || !readable(name) {
		return ""
	}
	return name
}

// willHold is the value that a variable has in a trial if nothing of the harness's goes there:
// that of an example, or else its default.
func (p *Proposal) willHold(v variable) string {
	if example, has := p.set.examples[v.name]; has && !example.private && p.valueOf(v) == "" {
		return example.value
	}
	return p.sample(v)
}

// subjectsIn are the subjects of a list, or of what its name was set to.
func (p *Proposal) subjectsIn(e expression, files []*source) []string {
	if fieldName().MatchString(e.text) {
		set := regexp.MustCompile(`\b` + bare(e.text) + `\b[^=;\n]*?:?=\s*((?:\[\]string\s*\{|\[|\w+\.(?:of|asList)\())`)
		if h, ok := firstIn(append([]*source{e.source}, files...), set); ok {
			list := h.part(1)
			e = list.with(h.text[list.at:h.block().to])
		}
	}
	items := []string{e.text}
	if at := listBegins().FindStringIndex(e.text); at != nil {
		items = splitTop(inBrackets(e.text, at[1]-1))
	}
	var subjects []string
	for _, item := range items {
		one := e.with(strings.TrimSpace(item))
		var texts []string
		if v, ok := one.variable(files); ok {
			texts = append(texts, p.willHold(v))
		} else {
			for _, m := range one.meanings(files, mostSteps) {
				texts = append(texts, m.text)
			}
		}
		for _, text := range texts {
			if streamTakes().MatchString(text) && !slices.Contains(subjects, text) {
				subjects = append(subjects, text)
			}
		}
	}
	return subjects
}

// variable is the variable of the environment that an expression reads, there or where its name
// is set.
func (e expression) variable(files []*source) (variable, bool) {
	if aString().MatchString(e.text) || e.text == "" {
		return variable{}, false
	}
	var set *regexp.Regexp
	if fieldName().MatchString(e.text) {
		set = regexp.MustCompile(`\b` + bare(e.text) + "\\b\\s*(?::|=|[\\w.]+\\s*(?:=|`))")
	}
	for _, v := range variablesOf(files) {
		if regexp.MustCompile(`\b` + regexp.QuoteMeta(v.name) + `\b`).MatchString(e.text) {
			return v, true
		}
		for _, s := range files {
			if set != nil && s.path == v.where.File && set.MatchString(s.lines(v.where.Line, v.where.Line)) {
				return v, true
			}
		}
	}
	return variable{}, false
}

// takeStream proposes the stream that the service makes itself, with its subjects: those that it
// publishes to, or else those that it makes the stream for. told: a variable says what it
// publishes to.
func (p *Proposal) takeStream(made ownStream, subjects []string, where Place, told bool) {
	if made.name == "" {
		p.notes[Topic] = append(p.notes[Topic], fmt.Sprintf("NOT FOUND: what the stream is called that %s makes. Name it, as stream: NAME beside topics with its subjects: else the harness makes one with them too, and the server refuses the second", made.where))
		return
	}
	p.m.Broker.Stream = made.name
	notes := []string{fmt.Sprintf("%s makes the stream, so that the harness makes none", made.where)}
	if len(subjects) == 0 {
		subjects, where = made.subjects, made.where
	}
	if len(subjects) == 0 && !told {
		p.notes[Topic] = append(p.notes[Topic], notes...)
		return
	}
	if len(subjects) == 0 {
		subjects = []string{"orders.placed"}
		notes = append(notes, "the subject is made up: the service gets it from its variable")
	}
	p.m.Broker.Topics = subjects
	if where != made.where {
		notes = append(notes, fmt.Sprintf("%s, where the subject stands in the text", where))
	}
	p.found(Topic, append(notes, made.notes...)...)
}
