package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestEffectsAreReadFromTheCommitLog(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"polling": nil, "dedupe-on-broker-id": {properties.AppliedOnce}} {
		t.Run(name, func(t *testing.T) {
			target := findBuiltin(t, name).Target
			target.Consumer = &targets.Consumer{Effects: []string{"insert effects x2"}}
			sc := parseScenario(t, `replicas: 1
workload: [{place: {order: o1}}]
faults: [{at: 'relay.0/broker "publish" #1 unanswered', do: kill}]`)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestAnOperationIsReadFromTheCommitLog(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{"shop": properties.Pass, "pay-then-send": properties.Fail} {
		t.Run(name, func(t *testing.T) {
			target := findBuiltin(t, name).Target
			target.Operations = map[string]manifest.Operation{"pay": {Changes: "orders", Events: []string{"OrderPaid"}}}
			wantReplay(t, borrowSession(t), target, parseScenario(t, `workload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}]
faults: [{at: 'app.0/postgres "commit" of "update orders" #1 unanswered', do: kill}]`), want)
		})
	}
}

func TestChangesMustNameATable(t *testing.T) {
	t.Parallel()
	for table, want := range map[string]string{"Orders": "", "ordres": `did you mean "orders"?`, "status": `operations.pay.changes is "status", but`} {
		t.Run(table, func(t *testing.T) {
			target := findBuiltin(t, "shop").Target
			target.Operations = map[string]manifest.Operation{"pay": {Changes: table, Events: []string{"OrderPaid"}}}
			_, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, `workload: [{place: {order: o1}}]`))
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("got the error %v, want %q", err, want)
			}
		})
	}
}

func TestTheEffectsOfHandlersAreReadFromTheCommitLog(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"handlers": nil, "effect-outside-mark": {properties.AppliedOnce}} {
		t.Run(name, func(t *testing.T) {
			target := findBuiltin(t, name).Target
			target.Handlers = &targets.Handlers{Effects: map[string]string{"both": "insert effects x2"}}
			sc := parseScenario(t, `replicas: 1
workload: [{place: {order: o1}}]
faults: [{at: 'relay.0/postgres "update outbox" #1 before', do: kill}]`)
			v, err := prepareRun(t, sessionOnBroker(t, "none"), target.WithDefaults()).try(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestAKeyThatTheFaultFreeRunContradictsAccusesNobody(t *testing.T) {
	t.Parallel()
	for key, spoil := range map[string]func(*targets.Target){
		"consumer.applied and the commit log disagree": func(m *targets.Target) {
			m.Consumer.Applied = "SELECT event_id, e.consumer, count(*) FROM effects e JOIN deduplication USING (event_id) GROUP BY 1, 2"
		},
		"correct event.when": func(m *targets.Target) { m.Event.When = "body:$.type != OrderPaid" },
	} {
		t.Run(key, func(t *testing.T) {
			target := findBuiltin(t, "shop").Target
			target.Operations = map[string]manifest.Operation{"pay": target.Operations["pay"]}
			spoil(&target)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, "workload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}]"))
			if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(v.Judgement.Why, " "), key) {
				t.Errorf("%v: %s", err, judgementText(v))
			}
		})
	}
}
