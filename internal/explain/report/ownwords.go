package report

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// The rules and the stories speak of orders such as o1, and of instances such as app.0, as scenarios and histories do. The owner of routes
// has written no such word, so this file rewords what people read. JSON keeps the names by which the files refer to each other.

// wording rewords the texts about one route, or about a whole run.
type wording struct {
	// noun stands for an order.
	noun string
	// isNumbered means that the trial has had several requests.
	isNumbered    bool
	nameByProcess map[faults.Role]string
}

const instanceSyntax = `(app|relay|consumer|consumers\.[\w-]+)\.(\d+)`

var (
	// ownWordPattern has the quoted texts first, because those are the user's, or commands to copy.
	ownWordPattern = lazyregexp.New(`"[^"]*"|\B'[^']*'|\b` + instanceSyntax + `\b/?|\b(?:[\w-]+(?:#\d+)?\()?o\d+\b\)?|` +
		`(?i:\b(?:in )?\w+) (?:same )?orders?\b(?:'s| of| in which|[-_./:]\w)?`)
	instancePattern = lazyregexp.New(`\b` + instanceSyntax + `\b`)
	tokenPattern    = lazyregexp.New(`^(?:([\w-]+)(?:#\d+)?\()?o(\d+)(\)?)$`)
	// verbOfEventPattern ends a text after which a token stands for its event.
	verbOfEventPattern = lazyregexp.New(`\b(published|received|acknowledged|added|read) $`)
	// orderPattern knows our word by what precedes it. A table's name follows a verb, and a sequence follows "in".
	orderPattern = lazyregexp.New(`^((?i:the|an|its|their|this|that|each|every|one|no|whose|another|other|next|first|second|extra|newer|fewer|more|committed|overlapping|\d+) (?:same )?)order(s?)$`)
)

func (w wording) reword(text string) string {
	var b strings.Builder
	end := 0
	for _, at := range ownWordPattern.FindAllStringIndex(text, -1) {
		word := text[at[0]:at[1]]
		other := w.wordFor(word)
		if tokenPattern.MatchString(word) && verbOfEventPattern.MatchString(text[:at[0]]) {
			other = "the event of " + other
		}
		isPartOfName := at[0] > 0 && strings.ContainsRune("/-=:", rune(text[at[0]-1]))
		if beginsSentence := strings.HasSuffix(text[:at[0]], ". "); other != word && beginsSentence {
			other = capitalized(other)
		}
		if !isPartOfName {
			b.WriteString(text[end:at[0]] + other)
			end = at[1]
		}
	}
	return strings.ReplaceAll(b.String()+text[end:], "the transaction of transaction ", "transaction ")
}

// InOwnWords rewords a line of progress about the routes of a manifest.
func InOwnWords(text string, processNames map[faults.Role]string) string {
	return wording{noun: "request", nameByProcess: processNames}.reword(text)
}

// sentence is [wording.reword] for a text that begins with a capital.
func (w wording) sentence(text string) string { return strings.TrimPrefix(w.reword(". "+text), ". ") }

// capitalized leaves the name of a process as it is.
func capitalized(text string) string {
	if word, _, _ := strings.Cut(text, " "); word == text {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

func (w wording) wordFor(word string) string {
	if word[0] == '"' || word[0] == '\'' {
		return word
	}
	if m := tokenPattern.FindStringSubmatch(word); m != nil {
		return w.requestFor(m[1] != "", m[2], m[3])
	}
	if m := instancePattern.FindStringSubmatch(word); m != nil {
		return w.processFor(faults.Role(m[1]), m[2], strings.HasSuffix(word, "/"))
	}
	if owner, isOwner := strings.CutSuffix(word, "'s"); isOwner {
		phrase := strings.TrimPrefix(owner, "in ")
		return strings.TrimSuffix(owner, phrase) + w.wordFor(phrase) + "'s"
	}
	m := orderPattern.FindStringSubmatch(word)
	if m == nil {
		return word
	}
	if strings.EqualFold(m[1], "an ") {
		m[1] = m[1][:1] + " "
	}
	return m[1] + w.noun + m[2]
}

// requestFor takes the parts of a token such as o1 or retry(o1).
func (w wording) requestFor(isCopy bool, number, bracket string) string {
	name := "the " + w.noun
	if w.isNumbered {
		name = w.noun + " " + number
	}
	if isCopy {
		return "the copy of " + name
	}
	return name + bracket
}

func (w wording) processFor(role faults.Role, number string, isInLink bool) string {
	name := cmp.Or(w.nameByProcess[role], strings.TrimPrefix(string(role), "consumers."))
	switch {
	case isInLink:
		return name + "/"
	case number != "0":
		return "another " + name
	case name == string(role):
		return "the " + name
	}
	return name
}

// withoutInstanceNumbers is for the text of a fault, whose other words are those of scenarios. It also leaves out the first request.
func withoutInstanceNumbers(fault string) string {
	fault = strings.ReplaceAll(fault, " for o1 ", " ")
	return instancePattern.ReplaceAllStringFunc(fault, func(instance string) string { return strings.TrimSuffix(instance, ".0") })
}

// hasOnlyRoutes is also true of the replay of a route.
func (r Result) hasOnlyRoutes() bool {
	isOfRoute := func(p Property) bool {
		return slices.ContainsFunc(p.Violations, func(v Violation) bool { return v.Route != "" })
	}
	return len(r.Operations) == 0 && (len(r.Routes) > 0 || slices.ContainsFunc(r.Properties, isOfRoute))
}

// inOwnWords returns a copy of the result for people to read.
func (r Result) inOwnWords() Result {
	if r.isInOwnWords {
		return r
	}
	r.isInOwnWords, r.Properties = true, slices.Clone(r.Properties)
	for i, p := range r.Properties {
		r.Properties[i].Violations = lists.Map(p.Violations, r.violationInOwnWords)
	}
	if !r.hasOnlyRoutes() {
		return r
	}
	w := wording{noun: "request", nameByProcess: r.ProcessNames}
	for i, p := range r.Properties {
		r.Properties[i].Why = lists.Map(p.Why, w.reword)
	}
	r.Why, r.Blame, r.Caveat = lists.Map(r.Why, w.reword), w.reword(r.Blame), w.reword(r.Caveat)
	r.Notes = lists.Map(r.Notes, func(n properties.Note) properties.Note {
		n.Text, n.Fault = w.sentence(n.Text), withoutInstanceNumbers(n.Fault)
		return n
	})
	r.Routes = lists.Map(r.Routes, func(x Route) Route {
		x.WhyUnjudged = w.reword(x.WhyUnjudged)
		return x
	})
	r.Unreached = lists.Map(r.Unreached, func(u Unreached) Unreached {
		return Unreached{Run: u.Run, Fault: withoutInstanceNumbers(u.Fault), Why: w.reword(u.Why)}
	})
	return r
}

func (r Result) violationInOwnWords(v Violation) Violation {
	if v.Route == "" {
		return v
	}
	w := wording{noun: "request", nameByProcess: r.ProcessNames}
	if strings.HasPrefix(v.Route, transaction.NamePrefix) {
		w.noun = "transaction"
	}
	if v.Story != nil {
		w.isNumbered = len(v.Story.Ledgers) > 1
		v.Story = w.storyFor(*v.Story)
		v.Story.Sentences = append(v.Story.Sentences, r.describeMailsOf(v.Route)...)
	}
	v.rawSummary, v.Summary, v.Evidence, v.shownOrder = v.Summary, w.reword(v.Summary), lists.Map(v.Evidence, w.reword), w.reword(v.Order)
	return v
}

// describeMailsOf returns at most one sentence. All mails have one type, so only its subject tells the owner which mail is meant.
func (r Result) describeMailsOf(route string) []string {
	i := slices.IndexFunc(r.Routes, func(x Route) bool { return x.Name == route && len(x.Subjects) > 0 })
	if i < 0 {
		return nil
	}
	return []string{"This route mails " + strings.Join(lists.Map(r.Routes[i].Subjects, strconv.Quote), " and ") + "."}
}

func (w wording) storyFor(s story.Story) *story.Story {
	s.Sentences = lists.Map(s.Sentences, w.sentence)
	s.Steps = lists.Map(s.Steps, func(step story.Step) story.Step {
		step.Who, step.Text = w.reword(step.Who), w.reword(step.Text)
		return step
	})
	s.Ledgers = lists.Map(s.Ledgers, func(a story.Account) story.Account {
		a.Order = w.reword(a.Order)
		return a
	})
	if s.Cause != nil { // code writes, locks and commits changes, not requests
		w.noun = "change"
		s.Cause = &story.Cause{Name: s.Cause.Name, What: w.reword(s.Cause.What), Mend: w.reword(s.Cause.Mend)}
	}
	return &s
}
