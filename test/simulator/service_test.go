package simulator

import (
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Service describes an app with several routes. They share the relay, the consumer and the machine of an [Outbox].
type Service struct {
	Outbox
	Routes []Route
	// Table is the name of the outbox. Without a payload, its rows have a column for each field of the message.
	Table                       string
	HasPayload, DeletesSentRows bool
	// SendsTwice makes the relay send duplicates even without a fault.
	SendsTwice bool
	IDs        IDs
	Names      Names
	// Seed chooses the small numbers, and the order of the cells.
	Seed uint64
	Sharing
	// skippedIDs keeps the rows of two requests in one pass apart.
	skippedIDs int
}

// IDs says which keys the rows have.
type IDs string

// These constants are the values of [IDs].
const (
	UUIDs     IDs = "uuids"
	SerialIDs IDs = "serial" // small numbers, but a lesson gives each table's new rows a range of their own
	SmallIDs  IDs = "small"  // small numbers that the request brings, so that they are equal by chance in a lesson too
)

// Route describes a request. It changes some items, and each item has one output.
type Route struct {
	Bug RouteBug
	// CorrectCommits is the number of commits of items before the bug begins.
	CorrectCommits        int
	Storage               Storage
	Change                string
	Items, ItemsPerCommit int
	HasTableForEach       bool
	// Preparations is how many of a user, a profile and a membership the request commits first, each alone.
	Preparations int
	Limiter      Limiter
	Audit        Placement
	IsMail       bool
	Fields       Fields
	Handler      Handler
	// HasNoise makes each read, and the request itself, first count a visit in the row of an item that the request updates.
	HasNoise bool
	// IsRetried means that the lesson sees a second copy of the request, which finds its preparations done.
	IsRetried bool
	// IsGuarded means that a copy of the request does nothing once its first item has committed.
	IsGuarded bool
	// HasCorrectBranch means that an earlier request at the same path has done the same without the bug.
	HasCorrectBranch bool
}

// Fields says what a message has.
type Fields struct {
	HasEventID, HasStatus, HasUser, HasTenant bool
	// HasOneType gives all items the same type. HasVagueKey puts an item's key into a field that does not name its table.
	HasOneType, HasVagueKey bool
}

// Storage says where an output waits.
type Storage string

// These constants are the values of [Storage].
const (
	InOutbox Storage = "outbox"
	InItem   Storage = "item"     // the relay polls and marks the business rows
	OnlyJob  Storage = "only-job" // the request changes no business row
)

// Limiter says which requests first commit a row of a rate limit.
type Limiter string

// These constants are the values of [Limiter].
const (
	NoLimiter       Limiter = "none"
	LimitsAll       Limiter = "all"
	LimitsThisRoute Limiter = "this-route"
)

// Placement says when an audit row commits.
type Placement string

// These constants are the values of [Placement].
const (
	Nowhere     Placement = "nowhere"
	BeforeItems Placement = "before"
	WithItems   Placement = "with-items"
	WithOutputs Placement = "with-outputs"
	AfterItems  Placement = "after"
)

// Handler says what the consumer does for the events of a route.
type Handler string

// These constants are the values of [Handler].
const (
	IgnoresEvent Handler = "nothing"
	InsertsRow   Handler = "row"
	CallsHook    Handler = "call"
)

// RouteBug is what is wrong with one route.
type RouteBug string

// These constants are the values of [RouteBug].
const (
	NoRouteBug         RouteBug = "none"
	RowAfterCommit     RouteBug = "row-after-commit"
	RowBeforeCommit    RouteBug = "row-before-commit"
	SendsAfterCommit   RouteBug = "sends-after-commit"
	SendsBeforeCommit  RouteBug = "sends-before-commit"
	HandlerDropsEffect RouteBug = "handler-drops-effect"
	HandlerRepeatsRow  RouteBug = "handler-repeats-row"
	HandlerGivesUp     RouteBug = "handler-gives-up"
)

func routeBugs() []RouteBug {
	return []RouteBug{RowAfterCommit, RowBeforeCommit, SendsAfterCommit, SendsBeforeCommit, HandlerDropsEffect, HandlerRepeatsRow, HandlerGivesUp}
}

func (b RouteBug) isEarly() bool  { return b == RowBeforeCommit || b == SendsBeforeCommit }
func (b RouteBug) isDirect() bool { return b == SendsAfterCommit || b == SendsBeforeCommit }

// role returns the role whose faults show the bug, or "".
func (b RouteBug) role() faults.Role {
	switch b {
	case NoRouteBug:
		return ""
	case HandlerDropsEffect, HandlerRepeatsRow, HandlerGivesUp:
		return faults.Consumer
	default:
		return faults.App
	}
}

func drawOne[T any](t *rapid.T, name string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, name)
}

// DrawService draws up to three routes, half of which have a bug. The timers are short, because [DrawOutbox] covers the long ones.
func DrawService(t *rapid.T) Service {
	s := Service{
		Outbox: ordinaryDraw().Outbox, Table: drawOne(t, "table", "outbox", "domain_events", "spool"), IDs: drawOne(t, "ids", UUIDs, SerialIDs, SmallIDs),
		HasPayload: drawChance(t, "payload", 1), DeletesSentRows: drawChance(t, "deletes", 1), SendsTwice: drawChance(t, "sends twice", 2),
		Seed: rapid.Uint64().Draw(t, "seed"), Names: drawOne(t, "names", UsualNames, MeaninglessNames),
	}
	// With the short poll and the long latency, the relay works between the commits of a request.
	s.Poll, s.Machine.Latency = drawOne(t, "poll", 5*time.Second, time.Second, 200*time.Millisecond), drawOne(t, "latency", time.Millisecond, 40*time.Millisecond)
	s.MaxBackoff, s.Batch, s.Lease, s.LeaseTime = s.Poll, drawOne(t, "batch", 100, 1), drawOne(t, "lease", NoLease, LeaseInRow), 30*time.Second
	s.Routes = rapid.SliceOfN(rapid.Custom(s.drawRoute), 1, 3).Draw(t, "routes")
	// A duplicate would repair a dropped effect, and a lesson would take a repeated row for what the handler owes.
	s.SendsTwice = s.SendsTwice && !slices.ContainsFunc(s.Routes, func(r Route) bool { return r.Bug.role() == faults.Consumer })
	return s
}

func (s Service) drawRoute(t *rapid.T) Route {
	is := func(name string) bool { return drawChance(t, name, 1) }
	r := Route{
		Bug: NoRouteBug, Storage: drawOne(t, "storage", InOutbox, InItem, OnlyJob), Change: drawOne(t, "change", outboxrow.Insert, outboxrow.Update, outboxrow.Delete),
		Items: drawOne(t, "items", 1, 2, 3), HasTableForEach: is("tables"), Preparations: drawOne(t, "preparations", 0, 3, 1), IsMail: is("mail"),
		Limiter: drawOne(t, "limiter", NoLimiter, LimitsAll, LimitsThisRoute), Audit: drawOne(t, "audit", Nowhere, BeforeItems, WithItems, WithOutputs, AfterItems),
		Handler:   drawOne(t, "handler", IgnoresEvent, InsertsRow, CallsHook),
		Fields:    Fields{is("event id"), is("status"), is("user"), is("tenant"), is("one type"), is("vague key")},
		IsRetried: is("retried"), IsGuarded: is("guarded"),
	}
	if r.ItemsPerCommit = rapid.IntRange(1, r.Items).Draw(t, "items per commit"); is("has a bug") {
		r.Bug, r.CorrectCommits = drawOne(t, "bug", s.visibleBugs()...), rapid.IntRange(0, (r.Items-1)/r.ItemsPerCommit).Draw(t, "correct commits")
		s.fitToBug(t, &r)
	}
	switch r.Storage {
	case InItem:
		r.Change, r.HasTableForEach = outboxrow.Insert, false
	case OnlyJob: // after a new user, a job in a commit of its own would be a dual write
		r.Preparations = 0
		if s.Names == MeaninglessNames { // only its name tells an audit row or a rate limit from such a user
			r.Audit, r.Limiter = drawOne(t, "audit of a job", Nowhere, WithItems), drawOne(t, "limiter of a job", NoLimiter, LimitsAll)
		}
	case InOutbox:
		r.HasNoise, r.HasCorrectBranch = r.Change == outboxrow.Update && is("noise"), r.Bug.role() == faults.App && is("branch")
	}
	return r
}

// visibleBugs leaves out those of a request if neither a name nor a value says which row a message is about.
func (s Service) visibleBugs() []RouteBug {
	isBlind := s.Names == MeaninglessNames && s.IDs == SmallIDs
	return lists.Keep(routeBugs(), func(b RouteBug) bool { return !isBlind || b.role() != faults.App })
}

// fitToBug changes the settings that would keep the bug from doing harm, or with which no message says which row it is about.
func (s Service) fitToBug(t *rapid.T, r *Route) {
	if r.Bug.role() == faults.Consumer {
		if r.IsMail, r.Handler = false, InsertsRow; r.Bug != HandlerRepeatsRow {
			r.Handler = drawOne(t, "broken handler", InsertsRow, CallsHook)
		}
		return
	}
	r.Storage, r.Fields.HasVagueKey = InOutbox, r.Fields.HasVagueKey && s.IDs == UUIDs
	if s.Names == MeaninglessNames {
		s.fitToMeaninglessNames(r)
	}
	// Such a message may as well be the new user's, and the later commit a record of its sending.
	namesNewItem := r.Change == outboxrow.Insert && !r.Fields.HasVagueKey && s.Names == UsualNames
	if r.Bug.isEarly() && r.Preparations > 0 && !namesNewItem {
		r.Fields.HasUser = false
	}
}

// fitToMeaninglessNames leaves out the shapes whose rows and messages a correct service could have too.
func (s Service) fitToMeaninglessNames(r *Route) {
	if s.IDs == SerialIDs { // only a new row gets a number that no other value has
		r.Change = outboxrow.Insert
	}
	if r.Change != outboxrow.Insert && r.Audit != Nowhere { // apart from its item, an audit row may as well be the news
		r.Audit = WithItems
	}
	if r.Change == outboxrow.Delete { // the log has only the item's key, so any row with the user would explain the message
		r.Fields.HasUser = false
	}
}

// shapesOf names what a route has, so that a test can tell what its draws have reached.
func (s Service) shapesOf(r Route) []string {
	shapes := []string{
		"table " + s.Table, "ids " + string(s.IDs), "storage " + string(r.Storage), "change " + r.Change,
		"limiter " + string(r.Limiter), "audit " + string(r.Audit), "handler " + string(r.Handler), fmt.Sprint("preparations ", r.Preparations),
	}
	for shape, has := range map[string]bool{
		"several routes": len(s.Routes) > 1, "duplicates": s.SendsTwice, "mail": r.IsMail,
		"meaningless names": s.Names == MeaninglessNames, "noise": r.HasNoise, "retry": r.IsRetried && r.Preparations > 0, "branch": r.HasCorrectBranch,
		"guard":              r.IsGuarded && r.Preparations > 0,
		"bulk in one commit": r.ItemsPerCommit == 3, "bulk in several commits": r.Items > r.ItemsPerCommit,
		"later ghost": r.Bug.isEarly() && r.CorrectCommits > 0, "dual write to a spool": r.Bug == RowAfterCommit && s.Table == "spool",
	} {
		if has {
			shapes = append(shapes, shape)
		}
	}
	return shapes
}
