package e2e

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// wanting returns a target whose relay publishes only the rows o that meet the condition.
func wanting(t *testing.T, condition string) targets.Target {
	t.Helper()
	return claimingTarget(t, "relay-publishes-what-is-wanted", `CREATE FUNCTION is_wanted(o outbox) RETURNS boolean LANGUAGE sql AS $$ SELECT `+condition+` $$`)
}

// tidying returns a target whose consumer runs the statement again and again.
func tidying(t *testing.T, statement string) targets.Target {
	t.Helper()
	return claimingTarget(t, "consumer-tidies", `ALTER TABLE deduplication ADD seen_at timestamptz DEFAULT now();
		CREATE FUNCTION tidy() RETURNS void LANGUAGE sql AS $$ `+statement+` $$`)
}

// wantCauseOf checks the cause of a trial's first violation of the property.
func wantCauseOf(t *testing.T, v triage.Trial, property, want string) {
	t.Helper()
	violation, _ := triage.ViolationOf(v.Judgement, property, "")
	if s := story.ExplainViolation(v.History, property, violation); s.Cause == nil || s.Cause.Name != want {
		t.Errorf("the cause is %+v, want %s: %q", s.Cause, want, s.Sentences)
	}
}

func TestBulkPlacesPaddedOrdersWithEveryKindOfApp(t *testing.T) {
	t.Parallel()
	const padding = 70_000 // more than a pipe holds
	// The database refuses an event without the whole padding.
	needsPadding := addSchema(`ALTER TABLE outbox ADD CHECK (length(coalesce(payload->>'padding', '')) = 70000)`)
	byRequest := func(name string) targets.Target {
		target := variation(t, name)
		target.App.Place[1].Body = `{"order":"web-{{.UUID}}","customer":"{{.Customer}}","padding":"{{.Padding}}"}`
		return target
	}
	bySQL := cloneTarget(reference(t))
	delete(bySQL.Go, targets.RoleApp)
	bySQL.App = targets.App{SQL: []string{
		`INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
		`INSERT INTO outbox (event_id, payload) VALUES ('{{.UUID}}', '{"order":"{{.Order}}","padding":"{{.Padding}}"}')`,
	}}
	for name, target := range map[string]targets.Target{
		"stdio": reference(t), "sql": bySQL, "http": byRequest("app-by-http"), "http 202": byRequest("app-by-http-commits-later"),
	} {
		if leftToWhole(name, "stdio") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			needsPadding(&target)
			target.Claims = []string{properties.PerCustomerOrder}
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, "pace: batch\nworkload: [{bulk: {orders: 20, customers: 4, padding: 70000}}]"))
			wantViolated(t, v, err)
			if c := story.CatchUpOf(v.History); c == nil || c.Events != 20 || c.PerSecond <= 0 {
				t.Errorf("the catch-up is %v, want one of 20 events", c)
			}
			wantCustomersInTurn(t, v.History)
			// The history grows with every poll, so its size says nothing. No single line may have room for a padding.
			var file bytes.Buffer
			if err := properties.Write(&file, v.History); err != nil {
				t.Fatal(err)
			}
			for line := range bytes.Lines(file.Bytes()) {
				if len(line) >= padding {
					t.Fatalf("the history has a line of %d bytes: %.200s", len(line), line)
				}
			}
		})
	}
}

// wantCustomersInTurn checks that each order was sent after the same customer's previous order had been answered with ok.
func wantCustomersInTurn(t *testing.T, h []properties.Event) {
	t.Helper()
	view, previous := history.NewView(h), map[string]*properties.Event{}
	for _, call := range view.Calls {
		if answer := previous[call.Call.Customer]; answer != nil && (answer.Seq > call.Seq || answer.Answer.Outcome != properties.OK) {
			t.Errorf("%s was sent before %s had been answered with ok", call.Call.Order, answer.Answer.Order)
		}
		previous[call.Call.Customer] = view.Answer(call.Call.Order)
	}
}

func TestLoadThatATargetCannotTakeIsNotApplicable(t *testing.T) {
	job := prepareRun(t, borrowSession(t), variation(t, "app-by-http")).Pool.Jobs[0]
	for text, want := range map[string]string{
		"workload: [{place: {order: o1, padding: 10}}]":                           "{{.Padding}}",
		withFaults(oneOrder, `{at: clock 0s, do: kill app.0, for: the workload}`): "has to take the orders",
		"workload: [{bulk: {orders: 10}}]":                                        "",
	} {
		if got := job.WhyNotApplicable(parseScenario(t, text)); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: the reason is %q, want %q", text, got, want)
		}
	}
}

// The mutant looks only at the newest rows, which is enough as long as the workload waits for each event.
func TestADowntimeLastsForTheWorkload(t *testing.T) {
	t.Parallel()
	const (
		workload = "workload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}, {place: {order: o4}}, {bulk: {orders: 3}}]\n"
		kill     = `{at: 'relay.0/broker "publish" #1 before', do: kill, for: the workload}`
	)
	for condition, want := range map[string][]string{"o.id > (SELECT max(id) - 3 FROM outbox)": {properties.NoLostEvent}, "true": nil} {
		t.Run(condition, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), wanting(t, condition)).recheck(t.Context(), 0, parseScenario(t, withFaults(workload, kill)))
			if wantViolated(t, v, err, want...); t.Failed() {
				return
			}
			view := history.NewView(v.History)
			last, restart := view.Answer("b3"), view.Faults[0].Healed
			restarted := func(r history.ProcessRun) bool {
				return r.Started.Seq > view.Faults[0].Fired.Seq && r.Started.Seq < last.Seq
			}
			if restart.Seq < last.Seq || slices.ContainsFunc(view.ProcessRuns, restarted) {
				t.Errorf("the relay was back at %v, and the last order ended at %v", restart.At, last.At)
			}
		})
	}
}

// The relay's poll waits at the proxy while the row grows old.
func TestTimePassesAtAPoint(t *testing.T) {
	t.Parallel()
	sc := parseScenario(t, "pace: batch\n"+withFaults(oneOrder, faultAt(`relay.0/postgres "set" #1 before`, "elapse 10m")))
	for age, want := range map[string][]string{"9 min": {properties.NoLostEvent}, "1 year": nil} {
		t.Run(age, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), wanting(t, "o.created_at > now() - interval '"+age+"'")).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestTimeDoesNotPassWhereTheTargetWouldNotice(t *testing.T) {
	t.Parallel()
	const trigger = `CREATE FUNCTION react() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
		CREATE TRIGGER react AFTER UPDATE ON outbox EXECUTE FUNCTION react(); ALTER TABLE outbox ENABLE ALWAYS TRIGGER react`
	for name, list := range map[string][]string{
		"at a point":        {faultAt(`app.0/postgres "commit" #1 after`, "elapse 10m")},
		"during a downtime": {faultAt(`relay.0/broker "publish" #1 before`, "kill"), `{do: elapse 10m}`},
	} {
		t.Run(name, func(t *testing.T) {
			target := reference(t)
			addSchema(trigger)(&target)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, list...)))
			isImpossible := slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Fault != nil && e.Fault.Impossible })
			if err != nil || v.Judgement.Verdict != properties.UnknownResult || v.AllFaultsFired() || !isImpossible || !strings.Contains(v.WhyUnknown(), "a trigger or a rule would fire (outbox)") {
				t.Errorf("%s, impossible %t: %v\n%s", v.Judgement.Verdict, isImpossible, err, judgementText(v))
			}
		})
	}
}
