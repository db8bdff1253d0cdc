package footprint

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// A call is an output like a row. Its fields are the row's columns, so the same names say which event has caused it.

// Call is a request or a mail of the consumer that a destination has accepted.
type Call struct {
	At          time.Duration
	Destination string
	Message     manifest.Message
	// IsIdempotent means that the protocol makes a repeat harmless, as HTTP does for PUT.
	IsIdempotent bool
	// IsUnread means that the request was too long for the proxy to read. It may have any path and any key.
	IsUnread bool
}

// plainSegmentPattern matches a part of a path that is neither an id nor a secret.
var plainSegmentPattern = lazyregexp.New(`^([A-Za-z._-]{0,20}|v\d)$`)

// Effect returns the line of a footprint that the call fulfils.
func (c *Call) Effect() manifest.Effect {
	segments := c.segments()
	for i, s := range segments {
		if !plainSegmentPattern.MatchString(s) {
			segments[i] = "*"
		}
	}
	return manifest.Effect{Verb: manifest.CallOut, Table: c.Destination, Path: strings.Join(segments, "/"), Times: 1}
}

// segments returns nil for a mail, whose topic is its recipient.
func (c *Call) segments() []string {
	if !strings.HasPrefix(c.Message.Topic, "/") {
		return nil
	}
	return strings.Split(c.Message.Topic, "/")
}

func (c *Call) fits(e manifest.Effect) bool {
	matches := func(wanted, segment string) bool { return wanted == "*" || wanted == segment }
	hasPath := e.Path == "" || c.IsUnread || slices.EqualFunc(strings.Split(e.Path, "/"), c.segments(), matches)
	return e.Verb == manifest.CallOut && hasPath
}

func (c *Call) asCommit() Commit {
	var row outboxrow.Row
	for _, f := range fieldrule.List(c.Message) {
		row = append(row, outboxrow.Column{Name: strings.ReplaceAll(f.Name, "-", "_"), Value: f.Value})
	}
	for i, segments := 1, c.segments(); i < len(segments); i++ {
		if !plainSegmentPattern.MatchString(segments[i]) { // as in /orders/7
			row = append(row, outboxrow.Column{Name: segments[i-1] + "_id", Value: segments[i]})
		}
	}
	change := outboxrow.Change{Summary: outboxrow.Summary{Table: c.Destination}, Definition: &outboxrow.Table{}, Row: row}
	return Commit{At: c.At, IsOwn: true, Changes: []outboxrow.Change{change}, call: c}
}

// outputs returns the commits with the calls between them. The commits keep the order of the log.
func (r Record) outputs() []Commit {
	list, commits := make([]Commit, 0, len(r.Commits)+len(r.Calls)), r.Commits
	for i := range r.Calls {
		for len(commits) > 0 && commits[0].At <= r.Calls[i].At {
			list, commits = append(list, commits[0]), commits[1:]
		}
		list = append(list, r.Calls[i].asCommit())
	}
	return append(list, commits...)
}

var (
	idempotencyKeyPattern = lazyregexp.New(`(?i)idempoten|dedup`)
	messageIDPattern      = lazyregexp.New(`(?i)(^|event|message|msg|webhook|delivery|notification|request|svix|^ce)_?(uu)?id$|_delivery$`)
)

// NamesIdempotencyKey reports whether a header or a field has the name of such a key.
func NamesIdempotencyKey(name string) bool { return idempotencyKeyPattern.MatchName(name) }

// keys returns the values by which the receiver could recognize a repeat of the call. A receiver that offers an idempotency key
// goes by nothing else.
func (w write) keys() (keys []string) {
	if w.call.IsIdempotent || w.call.IsUnread {
		return []string{w.call.Message.Topic}
	}
	for _, c := range w.Row {
		if NamesIdempotencyKey(c.Name) {
			return []string{c.Value}
		} else if messageIDPattern.MatchName(c.Name) {
			keys = append(keys, c.Value)
		}
	}
	for _, e := range w.byID {
		keys = append(keys, e.ID)
	}
	return keys
}

func (a *account) addCall(w write, causes []*event, areAll bool) {
	if w.call.IsUnread && (a.effect.Path != "" || a.effect.Times > 1) {
		a.markDoubtful(causes)
		return
	}
	isNamed := len(w.byID)+len(w.byOrder) > 0
	if !isNamed && a.takeRepeat(w, causes) {
		return
	}
	var others []*event
	if !areAll && (!isNamed || hasTwoOfOneOrder(causes)) {
		served := a.likeliest(causes)
		others = lists.Keep(causes, func(e *event) bool { return e != served && e.mayShareCallWith(served) })
		a.markDoubtful(others)
		causes = []*event{served}
	}
	for _, e := range causes {
		if isNamed {
			a.passOnGuessedCall(e)
			a.shareByEvent[e].addCall(w)
		} else {
			a.shareByEvent[e].addGuessedCall(&guessedCall{w, others})
			for _, key := range a.shareByEvent[e].keys {
				a.shareByKey[key] = a.shareByEvent[e]
			}
		}
	}
}

// takeRepeat reports whether a call that names nothing has the idempotency key of an earlier one, for whichever event that was counted.
// While an event lacks its call, only a redelivery explains that, because a consumer may use one key for all.
func (a *account) takeRepeat(w write, causes []*event) bool {
	at := slices.IndexFunc(w.Row, func(c outboxrow.Column) bool { return NamesIdempotencyKey(c.Name) })
	if at < 0 {
		return false
	}
	owner := a.shareByKey[w.Row[at].Value]
	lacking := lists.Keep(causes, a.lacks)
	if owner == nil || len(lacking) > 0 && a.unansweredRedeliveries == 0 {
		return false
	}
	a.markDoubtful(lacking)
	owner.isRepeated, a.unansweredRedeliveries = true, max(0, a.unansweredRedeliveries-1)
	return true
}

// guessedCall is a call that names nothing, with the other events that may have caused it.
type guessedCall struct {
	write
	others []*event
}

func (s *share) addGuessedCall(g *guessedCall) {
	before := s.got
	if s.addCall(g.write); s.got > before {
		s.guess = g
	}
}

// passOnGuessedCall gives an event's guessed call to another event that lacks one. A call that names the event is then no repeat.
func (a *account) passOnGuessedCall(e *event) {
	s := a.shareByEvent[e]
	if s.guess == nil || a.lacks(e) {
		return
	}
	if lacking := lists.Keep(s.guess.others, a.lacks); len(lacking) > 0 {
		a.shareByEvent[lastDelivered(lacking)].addGuessedCall(s.guess)
		s.calls = slices.DeleteFunc(s.calls, func(row outboxrow.Row) bool { return slices.Equal(row, s.guess.Row) })
		s.got, s.guess = s.got-1, nil
	}
}

// mayShareCallWith reports whether one call may stand for both events. A batch may grow while its call keeps failing.
func (e *event) mayShareCallWith(served *event) bool {
	return served.earlierFaults == 0 || e.earlierBatchEnds == served.earlierBatchEnds
}

func (s *share) addCall(w write) {
	keys := w.keys()
	isCopy := slices.ContainsFunc(s.calls, func(earlier outboxrow.Row) bool { return slices.Equal(earlier, w.Row) })
	if isCopy || s.got >= s.due {
		s.isRepeated = true
		s.isRepeatedWithoutKey = s.isRepeatedWithoutKey || !slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(s.keys, key) })
		return
	}
	s.got, s.calls, s.keys = s.got+1, append(s.calls, w.Row), append(s.keys, keys...)
}

// learnCalls returns the calls that every event of a type has caused. A consumer that repeats a call without a duplicate has not got
// the answer that it needs, so its calls show nothing. A call that names nothing and comes before another is a login or a lookup.
func learnCalls(r Record) manifest.Footprint {
	r.Commits = nil
	proposed := newLearner(r).footprint()
	t := newTally(r, proposed)
	confirmed := keepEffects(proposed, func(eventType string, effect manifest.Effect) bool {
		isRetried := func(e *event) bool { return t.accounts[uncounted(effect)].shareByEvent[e].isRepeated }
		return t.confirms(eventType, effect) && !slices.ContainsFunc(t.leastDelivered(eventType), isRetried)
	})
	return keepEffects(confirmed, func(eventType string, e manifest.Effect) bool {
		return t.accounts[uncounted(e)].hasNamedRow || slices.Index(confirmed[eventType], e) == len(confirmed[eventType])-1
	})
}

// UnlistedCalls returns each kind of call of which the footprint says nothing.
func UnlistedCalls(calls []Call, f manifest.Footprint) (list []manifest.Effect) {
	for _, c := range calls {
		isAbout := func(e manifest.Effect) bool { return e.Table == c.Destination && c.fits(e) }
		if !slices.ContainsFunc(f.All(), isAbout) && !slices.Contains(list, c.Effect()) {
			list = append(list, c.Effect())
		}
	}
	slices.SortFunc(list, func(a, b manifest.Effect) int { return cmp.Compare(a.String(), b.String()) })
	return list
}
