package transaction

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Log is all that the tests have committed in one database, from its creation to its end.
type Log struct {
	Commits []Commit
	// InheritedCount counts the first commits, which are those of the database's template.
	InheritedCount int
}

// Commit is one transaction of a [Log].
type Commit struct {
	At      time.Time
	Changes []outboxrow.Change
	// WasOpenAtPrevious means that the transaction had already written when the previous one committed.
	WasOpenAtPrevious bool
}

// Findings are what the logs show.
type Findings struct {
	// Scripts has one for each event, or set of events, in the order of their first commits. A few variants follow them.
	Scripts []*Script
	Splits  []Split
	// SentTypes has the types of the messages that the tests have sent themselves.
	SentTypes     []string
	EarlyMessages []EarlyMessage
	// Fixtures names the events that only the tests themselves seem to write.
	Fixtures []string
	// CommitCount counts the transactions in the service's tables.
	CommitCount int
}

// Split is an event whose row has always been committed by itself, and here next to the change that it is about.
type Split struct {
	// Route is the name of the event's script.
	Route, Outbox string
	// ChangeKind and ChangedTable are those of the change that the event names.
	ChangeKind, ChangedTable string
	// EventAt and ChangeAt are the times of one such pair of commits.
	EventAt, ChangeAt time.Time
	// IsEventFirst means that the change has followed.
	IsEventFirst bool
	// IsDoubtful means that a test may well have arranged the two commits, so that only their lines can tell.
	IsDoubtful bool
}

// Change is such as "insert orders".
func (s Split) Change() string { return s.ChangeKind + " " + s.ChangedTable }

func (s Split) String() string {
	order := map[bool]string{false: "after", true: "before"}[s.IsEventFirst]
	return fmt.Sprintf("in your tests, its row in %s always commits by itself, right %s the %s that it names", s.Outbox, order, s.Change())
}

// commit is a transaction with its place in a log.
type commit struct {
	at                time.Time
	rows              []row
	wasOpenAtPrevious bool
	// before and after may be nil.
	before, after *commit
	// name is "" unless it adds a row that may be an event.
	name string
	// kind is the same for two commits that change their tables alike.
	kind string
	// wear grows with the signs that a relay has had its events already.
	wear int
	// handsOnEvent is the result of [commit.copiesEarlierEvent].
	handsOnEvent bool
	// words, fields and emptyCount are the results of [route.ShapeOf] for its events.
	words, fields string
	emptyCount    int
	// eventsWithMentions is nil until [Schema.rowNamedBy] needs it.
	eventsWithMentions []event
}

// Find reads the logs of all the tests' databases.
func Find(logs []Log, sent []Sent, s *Schema) (found Findings) {
	var own []*commit
	for _, log := range logs {
		own = append(own, s.link(log)...)
	}
	slices.SortStableFunc(own, func(a, b *commit) int { return a.at.Compare(b.at) })
	s.addMessages(&found, sent, own)
	found.CommitCount = len(own)
	countByKind := map[string]int{}
	for _, c := range own {
		countByKind[c.kind]++
	}
	names, byName := groupByName(own)
	samples := lists.Map(names, func(name string) *commit { return bestOf(byName[name], countByKind) })
	isAboutRow := map[*commit]bool{}
	for _, c := range samples {
		isAboutRow[c] = !c.isAlone() || s.namesRowNearby(c)
	}
	var variants []*commit
	for _, c := range samples {
		if c.isFixture(samples, isAboutRow) {
			found.Fixtures = append(found.Fixtures, c.name)
			continue
		}
		found.Scripts = append(found.Scripts, s.newScript(c))
		variants = append(variants, variantsOf(c, byName[c.name])...)
		found.Splits = append(found.Splits, s.splitsOf(byName[c.name], countByKind)...)
	}
	found.Scripts = append(found.Scripts, lists.Map(variants, s.newScript)...)
	return found
}

// variantsOf returns other commits of the sample's event, for which a handler may take another branch. An event that commits alone
// and differs only in its fields is likely to be malformed on purpose.
func variantsOf(sample *commit, alike []*commit) (variants []*commit) {
	const maxVariants = 3
	isKnown := map[string]bool{}
	isNew := func(c *commit, shape string) bool {
		wasKnown := isKnown[shape]
		isKnown[shape] = true
		return !wasKnown && c != sample && len(variants) < maxVariants
	}
	all := lists.Keep(append([]*commit{sample}, alike...), func(c *commit) bool {
		isAsFresh := c.wear == sample.wear && c.isAlone() == sample.isAlone()
		return c == sample || isAsFresh && !c.handsOnEvent
	})
	for _, c := range all {
		if isNew(c, c.words) {
			variants = append(variants, c)
		}
	}
	for _, c := range slices.Concat(variants, all) {
		if isNew(c, c.kind+c.fields) && !c.isAlone() && !slices.Contains(variants, c) {
			variants = append(variants, c)
		}
	}
	return variants
}

// link returns the log's own commits. They lead back to the inherited ones. A schema that only the tests have is like a database.
func (s *Schema) link(log Log) (own []*commit) {
	lastBySchema := map[string]*commit{}
	for i, logged := range log.Commits {
		c := &commit{at: logged.At, rows: s.rowsOf(logged.Changes), wasOpenAtPrevious: logged.WasOpenAtPrevious}
		if len(c.rows) == 0 {
			continue
		}
		schema := c.rows[0].schemaOfTests()
		c.before = lastBySchema[schema]
		if c.before != nil {
			c.before.after = c
		}
		lastBySchema[schema] = c
		if i >= log.InheritedCount {
			c.describe()
			own = append(own, c)
		}
	}
	return own
}

// NamePrefix begins the name of each script.
const NamePrefix = "transaction "

// events returns the new rows of the likeliest outbox among the commit's tables.
func (c *commit) events() []row {
	events := lists.Keep(c.rows, row.mayBeEvent)
	if slices.ContainsFunc(events, row.isInOutbox) {
		return lists.Keep(events, row.isInOutbox)
	}
	return events
}

func (c *commit) describe() {
	const maxTypes = 3
	kinds, types, words, fields := map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, r := range c.rows {
		kinds[route.KindOfRow(r.Change)] = true
	}
	for _, r := range c.events() {
		subject := c.rows[max(0, slices.IndexFunc(c.rows, func(other row) bool { return !other.isInOutbox() }))]
		types[cmp.Or(route.StoredTypeOf(r.Change), strings.TrimSpace(subject.Kind+" "+subject.Table))] = true
		ownWords, ownFields, emptyCount := route.ShapeOf(r.Change)
		words[fmt.Sprint(ownWords)], fields[fmt.Sprint(ownFields)] = true, true
		c.wear, c.emptyCount = max(c.wear, wearOf(r)), max(c.emptyCount, emptyCount)
	}
	c.words, c.fields = fmt.Sprint(words), fmt.Sprint(fields)
	if len(types) > 0 {
		sorted := slices.Sorted(maps.Keys(types))
		c.name = NamePrefix + strings.Join(sorted[:min(len(sorted), maxTypes)], ", ")
		c.handsOnEvent = c.copiesEarlierEvent()
	}
	c.kind = fmt.Sprint(c.name, slices.Sorted(maps.Keys(kinds)))
}

var (
	attemptsPattern  = lazyregexp.New(`(?i)^(\w*attempts?|tries|retries|failures|executions|(attempt|retry|failure|error)_?count)$`)
	limitPattern     = lazyregexp.New(`(?i)max|limit|left|remaining`)
	handledPattern   = lazyregexp.New(`(?i)^(is_?)?(sent|published|processed|processing|delivered|dispatched|completed|done|failed|dead|locked|claimed|running|error)(_?(at|on|by|until))?$`)
	statePattern     = lazyregexp.New(`(?i)(status|state)$`)
	unsetFlagPattern = lazyregexp.New(`^(|false|0)$`)
)

// wearOf counts the attempts and the marks of an outbox row. The tests of a relay insert rows that it would give up or pass over.
func wearOf(r row) (wear int) {
	for _, c := range r.Row {
		attempts, _ := strconv.Atoi(c.Value) // any other value counts none
		switch {
		case attemptsPattern.MatchString(c.Name) && !limitPattern.MatchString(c.Name):
			wear += attempts
		case handledPattern.MatchString(c.Name) && !unsetFlagPattern.MatchString(c.Value), statePattern.MatchString(c.Name) && handledPattern.MatchString(c.Value):
			wear++
		}
	}
	return wear
}

func groupByName(all []*commit) (names []string, byName map[string][]*commit) {
	byName = map[string][]*commit{}
	for _, c := range all {
		if c.name != "" && byName[c.name] == nil {
			names = append(names, c.name)
		}
		byName[c.name] = append(byName[c.name], c)
	}
	return names, byName
}

// isAlone reports whether the commit has changed nothing but outboxes.
func (c *commit) isAlone() bool { return len(lists.Keep(c.rows, row.isInOutbox)) == len(c.rows) }

// bestOf prefers what the service's own code is likeliest to have committed: a new event with its change, of the commonest kind.
func bestOf(alike []*commit, countByKind map[string]int) *commit {
	return slices.MinFunc(alike, func(a, b *commit) int {
		return cmp.Or(
			a.wear-b.wear, lists.TrueFirst(!a.handsOnEvent, !b.handsOnEvent), lists.TrueFirst(!a.isAlone(), !b.isAlone()),
			countByKind[b.kind]-countByKind[a.kind], a.emptyCount-b.emptyCount,
		)
	})
}

// isFixture compares the sample of an event with those of the other events in its outbox. One of them is never a fixture.
func (c *commit) isFixture(samples []*commit, isAboutRow map[*commit]bool) bool {
	others := lists.Keep(samples, func(other *commit) bool { return other.events()[0].table.Name == c.events()[0].table.Name })
	// A service may count an attempt or claim the row as it stores the event. A test of a relay seldom commits a change with it.
	if c.isAlone() && slices.ContainsFunc(others, func(other *commit) bool { return other.wear < c.wear }) {
		return true
	}
	return !isAboutRow[c] && slices.ContainsFunc(others, func(other *commit) bool { return other.wear == c.wear && isAboutRow[other] })
}

// maxDistance is how many commits the fixtures of one test may take.
const maxDistance = 30

// copiesEarlierEvent is true of a handler's commit that copies an earlier event into another table, such as one of deliveries. The real handler
// does that in the route of the event, and no script has the earlier row.
func (c *commit) copiesEarlierEvent() bool {
	own := c.events()[0]
	for n, other := 0, c.before; other != nil && n < maxDistance; n, other = n+1, other.before {
		isCopied := func(r row) bool {
			isOtherEvent := r.Adds() && r.isInOutbox() && r.table != own.table
			return isOtherEvent && isGenerated(r.key().Value) && strings.Contains(own.Text, r.key().Value)
		}
		if other.name == c.name && slices.ContainsFunc(other.rows, isCopied) {
			return true
		}
	}
	return false
}

func (s *Schema) namesRowNearby(c *commit) bool {
	other := cmp.Or(c.after, c)
	for n := 0; other != nil && n < maxDistance; n, other = n+1, other.before {
		if _, isNamed := s.rowNamedBy(c, other); isNamed {
			return true
		}
	}
	return false
}

func (s *Schema) rowNamedBy(c, other *commit) (_ row, isNamed bool) {
	if c.eventsWithMentions == nil {
		c.eventsWithMentions = lists.Map(c.events(), eventOf)
	}
	for _, r := range slices.Concat(lists.Keep(other.rows, row.Adds), other.rows) { // an event is likelier to be about a new row
		if !r.isInOutbox() && slices.ContainsFunc(c.eventsWithMentions, func(e event) bool { return s.names(e, r) }) {
			return r, true
		}
	}
	return row{}, false
}

// splitsOf takes all commits of one event, and returns some pairs of commits, the doubtful ones last. A test's fixtures are
// committed without the event too, so only a change that the event has always accompanied leaves no doubt.
func (s *Schema) splitsOf(alike []*commit, countByKind map[string]int) (splits []Split) {
	const maxPairsOfKind = 8
	if slices.ContainsFunc(alike, func(c *commit) bool { return !c.isAlone() }) {
		return nil
	}
	for _, isEventFirst := range []bool{false, true} {
		splitsByKind, count := map[string][]Split{}, 0
		for _, c := range alike {
			if split, isBeside := s.splitBeside(c, isEventFirst); isBeside {
				kind := c.neighbour(isEventFirst).kind
				splitsByKind[kind], count = append(splitsByKind[kind], split), count+1
			}
		}
		isAlways := count == len(alike)
		for kind, ofKind := range splitsByKind {
			isAlways = isAlways && len(ofKind) == countByKind[kind]
		}
		for _, kind := range slices.Sorted(maps.Keys(splitsByKind)) {
			ofKind := splitsByKind[kind]
			for _, split := range ofKind[max(0, len(ofKind)-maxPairsOfKind):] {
				split.IsDoubtful = split.IsDoubtful || !isAlways
				splits = append(splits, split)
			}
		}
	}
	slices.SortStableFunc(splits, func(a, b Split) int { return lists.TrueFirst(!a.IsDoubtful, !b.IsDoubtful) })
	return splits
}

// neighbour may return nil.
func (c *commit) neighbour(isLater bool) *commit {
	if isLater {
		return c.after
	}
	return c.before
}

// splitBeside looks for the change that an event names in the commit next to it.
func (s *Schema) splitBeside(c *commit, isEventFirst bool) (_ Split, isFound bool) {
	neighbour := c.neighbour(isEventFirst)
	if neighbour == nil || neighbour.name != "" {
		return Split{}, false
	}
	named, isNamed := s.rowNamedBy(c, neighbour)
	// An update after the event may be the effect of its handler, unless its transaction was open before the event existed.
	mayBeEffect := isEventFirst && !named.Adds() && !neighbour.wasOpenAtPrevious
	return Split{
		Route: c.name, Outbox: c.events()[0].Table, ChangeKind: named.Kind, ChangedTable: named.Table,
		EventAt: c.at, ChangeAt: neighbour.at, IsEventFirst: isEventFirst, IsDoubtful: mayBeEffect,
	}, isNamed
}
