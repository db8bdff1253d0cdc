package trial

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Route is a recorded request, with the state in which it was sent.
type Route struct {
	*route.Route
	// Repeated is nil unless the request was seen to work again with fresh values.
	Repeated *route.Route
	State    *State
	// Session has the earlier requests that a new process needs, because it keeps their results in its memory.
	Session []manifest.Request
	// Logins are repeated only if the app asks for one, because a token may expire during a run or an outage.
	Logins []manifest.Request
	// IsUrgent is [Options.IsUrgent].
	IsUrgent bool
	// IsSuspect means that its steps have an order in which a crash often costs an event. It only makes the route go first.
	IsSuspect bool
}

// withTarget calls use with a job that has the same servers and processes, and other keys about what they owe.
func (j *Job) withTarget(t targets.Target, use func(*Job) (Outcome, error)) (Outcome, error) {
	other := *j
	other.launcher, other.cannotBeJudged, other.used = j.launcher.For(t), nil, usedDatabase{isRead: true}
	defer func() { j.startedTrialCount, j.latestLogsDir = other.startedTrialCount, other.latestLogsDir }()
	return use(&other)
}

// executeRoute sends the recorded bytes if the scenario has one order, and otherwise gives each order fresh values.
func (j *Job) executeRoute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, o Options) (Outcome, error) {
	placed, _ := s.Orders()
	r := o.Route.Route
	if len(placed) > 1 {
		r = o.Route.Repeated
	} else if len(s.Operations()) > 0 {
		r = r.ForResend()
	}
	s.Route = r.Name
	o.State, o.IsUrgent, o.ReadsControls, o.Learned.Outbox = o.Route.State, o.Route.IsUrgent, false, r.Outbox
	target := r.Target(j.launcher.Target)
	target.App.Place = slices.Concat(o.Route.Session, target.App.Place)
	for _, login := range o.Route.Logins { // a trial that begins from a state runs no setup
		target.Setup = append(slices.Clip(target.Setup), manifest.SetupStep{Request: login})
	}
	return j.withTarget(target, func(j *Job) (Outcome, error) {
		j.usualStyle = nil
		j.eventReader = manifest.ReaderWith(j.eventReader, r.Reader(route.Destination{Kind: brokers.Kind(j.launcher.Target.Broker.Kind)}, placed[0]))
		for _, d := range j.launcher.Destinations {
			d.EventReader = manifest.ReaderWith(d.EventReader, r.Reader(route.Destination{Name: d.Server.DestinationName(), Kind: d.Kind()}, placed[0]))
		}
		return j.executeWithAcceptedLogin(ctx, func() *trial { return &trial{scenario: s, baseline: baseline, options: o, route: r} })
	})
}

// useRoute makes the commit log the source of the ledger of requests.
func (t *trial) useRoute() {
	t.commitLog.Route, t.commitLog.OrderTable = &ledger.RouteLog{Route: t.route}, t.route.First.Table
	t.commitLog.Operations.MayAnswerWithoutCommit = !t.route.PromisesCommit
	t.prober.HasNoExtraOrder = !t.route.IsRepeated
}

func (t *trial) countChanges() int {
	return t.recorder.LedgerChangeCount() + len(lists.Keep(t.proxyBoard.FaultStatuses(), wire.Status.Fired))
}

// describeCallOfRoute tells the rules how far the call has got in the end, and in which order its events are due.
func (t *trial) describeCallOfRoute(e properties.Event) {
	if t.route != nil && e.Call != nil && e.Call.Operation != nil {
		e.Call.Operation.NotDue, e.Call.Operation.Ordering = t.commitLog.Route.NotDue(e.Call.Order), t.route.Ordering
	}
}

// WhyRouteDoesNotFit says why a route cannot play the scenario, or returns "".
func WhyRouteDoesNotFit(r *Route, s scenario.Scenario) string {
	placed, aborted := s.Orders()
	switch {
	case len(placed) == 0 || len(aborted) > 0:
		return "the workload of a route only places orders, or sends its request again"
	case len(s.Operations()) > 0 && (len(placed) > 1 || len(s.Segments) > 0):
		return "a request that is sent again must be the only order of its scenario"
	case len(s.Operations()) > 0 && r.Resend == nil:
		return r.Name + " has no key and no call of its own, so a second request is a second order"
	case len(placed) > 1 && r.Repeated == nil:
		return "it has several orders, and " + r.Name + " cannot be repeated with fresh values"
	case s.Overlaps() && !r.MayOverlap():
		return r.WhyNeverOverlapping()
	case len(s.PoisonOrders()) > 0 || s.Watch != "":
		return "a poison order and the alarm need an order's token, which only app.place gives"
	}
	for _, segment := range s.All() {
		for _, step := range segment.Workload {
			if len(step.Together) > 0 {
				return "two requests at once to one instance need an order's token, which only app.place gives"
			}
		}
	}
	return ""
}

// Observer operates a live trial of the manifest's requests.
type Observer func(context.Context, *Observed) error

// ObserveRequestsWith is [Job.RunLive] for the key requests. All processes are ready when it calls use. To leave the system standing,
// use must leave it at rest.
func (j *Job) ObserveRequestsWith(ctx context.Context, options Options, use Observer) error {
	_, err := j.withTarget(manifest.WithoutOrders(j.launcher.Target), func(j *Job) (Outcome, error) {
		o := &Observed{}
		begin := time.Now()
		return j.RunLive(ctx, options, o.Observe, func(ctx context.Context, l *Live) error {
			if err := o.start(ctx, l); err != nil {
				return err
			}
			defer func() {
				starts := len(l.Instances.All()) - len(l.trial.inherited)
				j.launcher.Log.Debug("requests watched", "real", time.Since(begin).Round(time.Millisecond), "standing", l.IsInStandingSystem(), "starts", starts)
			}()
			return use(ctx, o)
		})
	})
	return err
}

// IsTransaction reports whether the route commits what the tests have committed, so that the app gets no request.
func (r *Route) IsTransaction() bool { return r.Request.Kind() == manifest.RequestTransaction }

// MayOverlap is [transaction.Script.MayOverlap], and true for a request.
func (r *Route) MayOverlap() bool {
	script, isScript := manifest.TransactionOf(r.Request).(*transaction.Script)
	return !isScript || script.MayOverlap()
}

// WhyNeverOverlapping is [transaction.Script.WhyNeverOverlapping] for a route that can be repeated, and otherwise "".
func (r *Route) WhyNeverOverlapping() string {
	if script, isScript := manifest.TransactionOf(r.Request).(*transaction.Script); isScript && r.Repeated != nil {
		return script.WhyNeverOverlapping()
	}
	return ""
}
