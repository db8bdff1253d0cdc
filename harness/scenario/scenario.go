// Package scenario defines a scenario, which is a workload and its faults. It also reads and writes the small YAML
// file that reproduces a trial. See docs/reference/scenario.md.
package scenario

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Version is the version of the file format.
const Version = 1

// Pace says whether the relays run during the workload or start after it.
type Pace string

// These constants are the values of [Pace].
const (
	// Stepwise means that the harness waits after each workload step until the outbox has delivered its events.
	Stepwise Pace = "stepwise"
	// Batch means that the harness runs the whole workload first, and starts the relays after that.
	Batch Pace = "batch"
	// Held is like Batch, but the relays are already running. The proxies hold back the relays' traffic with
	// PostgreSQL during the workload. The harness kills and restarts the relays instead if one of them is never
	// outside a transaction, or if the workload lasts longer than the delivery deadline.
	Held Pace = "held"
	// Burst means that the relays run, and that each step follows the answer to the previous one at once.
	Burst Pace = "burst"
	// Slow means that the destination takes a moment for each of the first publishes, and that the orders come at the same rate.
	// An app that is its own relay runs twice, if the manifest allows that.
	Slow Pace = "slow"
)

// PilesUpOrders reports whether the relays see the orders only after the whole workload.
func (p Pace) PilesUpOrders() bool { return p == Batch || p == Held }

// WaitsBetweenSteps reports whether the outbox gets time to deliver the events of each step.
func (p Pace) WaitsBetweenSteps() bool { return p == "" || p == Stepwise }

// maxRequestsBeforeSecondOrder is the largest allowed value of [Step.After].
const maxRequestsBeforeSecondOrder = 100

// Order is one order of the workload. The field Order is the order's unique name, such as o1, which is also called
// its token.
type Order struct {
	Order    string `yaml:"order"`
	Customer string `yaml:"customer,omitempty"`
	// Padding is the length in bytes of the text that the app gets as {{.Padding}}.
	Padding int `yaml:"padding,omitempty"`
	// Poison means that the broker refuses the order's event for ever. That event is not due.
	Poison bool `yaml:"poison,omitempty"`
	// Operation names another way to create the order: one of the manifest's operations with "after: none".
	Operation string `yaml:"operation,omitempty" json:",omitempty"`
}

// maxStepWait is the largest allowed value of [Step.Blocked] and of [Step.Open].
const maxStepWait = time.Minute

// Step is one step of a workload. Exactly one of Place, Abort, Overlap, Together, Bulk, Do and Race is set.
type Step struct {
	// Place is an order that the app is asked to commit.
	Place *Order `yaml:"place,omitempty"`
	// Abort is an order that the app is asked to write and then roll back.
	Abort *Order `yaml:"abort,omitempty"`
	// Overlap holds two orders whose transactions are open at the same time. The first order's transaction begins
	// first. It commits only after the relay has had time to publish the second order's event.
	Overlap []Order `yaml:"overlap,omitempty"`
	// Crossed is an option for Overlap. If Crossed is true, the second order's transaction begins first and pauses
	// after its first write. That transaction continues after the first order's transaction has made all its
	// writes.
	Crossed bool `yaml:"crossed,omitempty"`
	// Blocked is an option for Overlap. It applies if the second order waits for a database lock that the first
	// order's transaction holds. That transaction then keeps the lock for the duration Blocked. With 0, the
	// transaction continues at once.
	Blocked time.Duration `yaml:"blocked,omitempty"`
	// Open is an option for Overlap. It is how long the first order's transaction stays open, ready to commit,
	// before the second order is sent.
	Open time.Duration `yaml:"open,omitempty"`
	// Together holds two steps whose orders go to the same app instance concurrently. Each of the two steps places
	// or aborts one order. The second order arrives while the first order's transaction is open.
	Together []Step `yaml:"together,omitempty"`
	// After is an option for Together. If After is N > 0, the second order is sent when PostgreSQL has answered N
	// requests of the first order. The proxy then delays no request. If After is 0, the proxy delays the first
	// order's first write until the app has answered the second order.
	After int `yaml:"after,omitempty"`
	// Bulk places many orders.
	Bulk *Bulk `yaml:"bulk,omitempty"`
	// Do calls an operation on an order.
	Do *Action `yaml:"do,omitempty" json:",omitempty"`
	// Race holds two steps about one order, which go to two instances of the app. The first step, with Place or Do, waits at
	// the point Hold while the second, with Do, runs.
	Race []Step    `yaml:"race,omitempty" json:",omitempty"`
	Hold RacePoint `yaml:"hold,omitempty" json:",omitempty"`
}

// Apart splits a step with several orders into steps that run one after another. It returns nil for a step with
// one order.
func (s Step) Apart() []Step {
	var steps []Step
	orders := s.Overlap
	if s.Bulk != nil {
		orders = s.Bulk.List()
	}
	for _, o := range orders {
		steps = append(steps, Step{Place: &o})
	}
	return slices.Concat(steps, s.Together, s.Race)
}

// Scenario is a workload and its faults against one target.
type Scenario struct {
	// Target is the name of a built-in target, or the path of a manifest relative to the scenario file.
	Target string
	// Database is the kind of database on which the scenario runs, unless the session's options choose one. If it is empty,
	// the manifest decides.
	Database string `json:",omitempty"`
	// Route names the recorded request that stands for the orders, such as POST /invites. The trial begins from the state before
	// that request. If it is empty, app.place does, or else the route that the run chooses for its batches.
	Route string `json:",omitempty"`
	// Pace says when the relays run. An empty Pace means Stepwise.
	Pace Pace
	// Replicas is the number of relays. With 0, the manifest decides the number of relays.
	Replicas int
	// Pooler lists the roles that reach PostgreSQL through PgBouncer in transaction mode, besides those that the
	// manifest puts behind it.
	Pooler []faults.Role
	// Sequences is the next value of the database's sequences when the trial starts. With 0, they stay as they are.
	Sequences int64
	// Watch is [WatchAlarm] if the trial tests the manifest's alarm.
	Watch Watch `json:",omitempty"`
	// CountOnlyEvents gives the label "publish other" to the messages that the manifest's event.when leaves out. A
	// point such as "publish" #2 is then the second event, however many heartbeats come before it.
	CountOnlyEvents bool `json:",omitempty"`
	Workload        []Step
	Faults          []faults.Fault
	// Segments are further parts of the scenario, which run after Workload. Each segment starts when the events of
	// all earlier parts have been delivered.
	Segments []Segment
}

// Orders returns the names of the placed orders and the names of the aborted orders, from all segments.
func (s Scenario) Orders() (placed, aborted []string) {
	return orderNamesInSteps(s.allSteps())
}

func orderNamesInSteps(steps []Step) (placed, aborted []string) {
	for _, step := range steps {
		switch {
		case step.Place != nil:
			placed = append(placed, step.Place.Order)
		case step.Abort != nil:
			aborted = append(aborted, step.Abort.Order)
		default:
			p, a := orderNamesInSteps(step.Apart())
			placed, aborted = append(placed, p...), append(aborted, a...)
		}
	}
	return placed, aborted
}

// allSteps returns the steps of all segments, in order.
func (s Scenario) allSteps() (list []Step) {
	for _, segment := range s.All() {
		list = append(list, segment.Workload...)
	}
	return list
}

// Overlaps reports whether any step of the scenario sets [Step.Overlap].
func (s Scenario) Overlaps() bool {
	return slices.ContainsFunc(s.allSteps(), func(step Step) bool { return len(step.Overlap) > 0 })
}

// HasSlowPace reports whether any segment has the pace [Slow].
func (s Scenario) HasSlowPace() bool {
	return slices.ContainsFunc(s.All(), func(segment Segment) bool { return segment.Pace == Slow })
}

// Pause returns the sum of [Step.Open] and [Step.Blocked] over all steps, which is the time that the workload
// waits on purpose.
func (s Scenario) Pause() (sum time.Duration) {
	for _, step := range s.allSteps() {
		sum += step.Open + step.Blocked
	}
	return sum
}

// maxOrders limits the orders of a scenario, including the aborted ones. The harness keeps a trial's history in memory,
// and the final reading of each ledger has to fit into one line of the history's file.
const maxOrders = 10_000

// Validate returns the first mistake in a workload or a fault.
func (s Scenario) Validate() error {
	if s.Replicas < 0 || s.Replicas > manifest.MaxReplicas {
		return fmt.Errorf("replicas: %d is out of range; write 1 to %d", s.Replicas, manifest.MaxReplicas)
	}
	for _, role := range s.Pooler {
		if !slices.Contains(faults.Roles(), role) {
			return fmt.Errorf("pooler: %q is not a role: use app, relay or consumer", role)
		}
	}
	if s.Database != "" && !slices.Contains(databases.Kinds(), s.Database) {
		return fmt.Errorf("database: there is no database %q; use one of %s", s.Database, strings.Join(databases.Kinds(), ", "))
	}
	if s.Sequences < 0 {
		return fmt.Errorf("sequences: %d is negative; write the next value, such as 2147483645", s.Sequences)
	}
	if err := s.validateWatch(); err != nil {
		return err
	}
	seen := map[string]bool{}
	for i, segment := range s.All() {
		err := segment.validate(seen)
		if err != nil && i > 0 {
			err = fmt.Errorf("segments: segment %d: %w", i, err)
		}
		if err != nil {
			return err
		}
	}
	if len(seen) > maxOrders {
		return fmt.Errorf("workload: has %d orders, and a trial takes at most %d: leave orders out, or split the scenario into several files", len(seen), maxOrders)
	}
	if total := s.TotalPadding(); total > maxTotalPadding {
		return fmt.Errorf("workload: has %d bytes of padding in all, and a trial takes at most %d: use fewer orders, or less padding", total, maxTotalPadding)
	}
	return s.validateOperations()
}

func (s Step) validateAndListOrders() ([]Order, error) {
	kindCount := 0
	orders, err := s.validateRace()
	if err != nil {
		return nil, err
	}
	if s.Race != nil {
		kindCount++
	}
	if s.Do != nil {
		kindCount++
	}
	if s.Place != nil {
		kindCount, orders = kindCount+1, append(orders, *s.Place)
	}
	if s.Abort != nil {
		kindCount, orders = kindCount+1, append(orders, *s.Abort)
	}
	if s.Overlap != nil {
		kindCount, orders = kindCount+1, append(orders, s.Overlap...)
		if len(s.Overlap) != 2 {
			return nil, fmt.Errorf("overlap has %d orders: it takes two, of which the first commits last", len(s.Overlap))
		}
	}
	if s.Together != nil {
		kindCount++
		if len(s.Together) != 2 {
			return nil, fmt.Errorf("together has %d steps: it takes two", len(s.Together))
		}
		for _, one := range s.Together {
			if one.Place == nil && one.Abort == nil {
				return nil, errors.New("together takes two steps that place or abort an order")
			}
			part, err := one.validateAndListOrders()
			if err != nil {
				return nil, fmt.Errorf("together: %w", err)
			}
			orders = append(orders, part...)
		}
	}
	if s.Bulk != nil {
		if err := s.Bulk.validate(); err != nil {
			return nil, err
		}
		kindCount, orders = kindCount+1, append(orders, s.Bulk.List()...)
	}
	if s.After != 0 && (s.Together == nil || s.After < 0 || s.After > maxRequestsBeforeSecondOrder) {
		return nil, fmt.Errorf("after: %d belongs to together, and is a number of requests from 1 to %d", s.After, maxRequestsBeforeSecondOrder)
	}
	if s.Crossed && s.Overlap == nil {
		return nil, errors.New("crossed belongs to overlap")
	}
	for name, duration := range map[string]time.Duration{"blocked": s.Blocked, "open": s.Open} {
		if duration != 0 && (s.Overlap == nil || duration < 0 || duration > maxStepWait) {
			return nil, fmt.Errorf("%s: %v belongs to overlap, and is at most %v", name, duration, maxStepWait)
		}
	}
	if s.Crossed && s.Open > 0 {
		return nil, errors.New("crossed and open are two ways to overlap: write one of them")
	}
	if kindCount != 1 {
		return nil, fmt.Errorf("want one of place, abort, overlap, together, bulk, do and race, found %d of them", kindCount)
	}
	return orders, nil
}

// tokenPattern matches a valid order or customer name. Such a name needs no quoting in SQL, JSON, HTTP or a NATS
// subject.
var tokenPattern = regexp.MustCompile(`^[a-zA-Z0-9-]{1,40}$`)
