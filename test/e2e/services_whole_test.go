//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// What the setup leaves behind differs by broker: queues, members of a consumer group, or open receives.
func TestTheSetupOnEachBroker(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"rabbitmq", "kafka", "sqs"} {
		t.Run(kind, func(t *testing.T) {
			s, target := sessionOnBroker(t, kind), reference(t)
			target.Setup = []targets.SetupStep{{SQL: `INSERT INTO outbox (event_id, payload) VALUES ('added', '{"order": "nobody", "customer": "c0"}')`}}
			v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, killBeforeFirstPublish()))
			wantNoTraceOfTheSetup(t, v, err)
		})
	}
}

func TestTheSetupBeforeABulkStep(t *testing.T) {
	wantPass(t, borrowSession(t), withSetup(t, "app-by-http"), "workload:\n  - bulk: {orders: 50}\n")
}

// The trigger makes the relay publish the setup's event again, after the first order.
func TestADuplicateOfASetupEventIsNoGhost(t *testing.T) {
	target := reference(t)
	target.Setup = []targets.SetupStep{{SQL: `INSERT INTO outbox (event_id, payload) VALUES ('added', '{"order": "nobody"}');
		CREATE FUNCTION again() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE outbox SET published_at = NULL WHERE event_id = 'added'; RETURN NULL; END $$;
		CREATE TRIGGER again AFTER INSERT ON orders EXECUTE FUNCTION again()`}}
	wantPass(t, borrowSession(t), target, oneOrder)
}

func TestASetupStepThatFails(t *testing.T) {
	s, target := borrowSession(t), withSetup(t, "app-by-http")
	target.Setup[2].Headers = nil
	if wrong := runDoctor(t, s, target).Wrong(); wrong == nil || wrong.Name != diagnosis.Setup || !strings.Contains(wrong.What, "setup step 3 of 4 failed: app.0 answered POST /orders with HTTP 401") {
		t.Errorf("the doctor says %+v", wrong)
	}
	target.Setup = []targets.SetupStep{{SQL: "INSERT INTO tenants VALUES (1)", Request: target.Setup[1].Request}}
	target.Setup[0].HTTP, target.Setup[0].Body = "", ""
	v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, killBeforeFirstPublish()))
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(v), `relation "tenants" does not exist`) {
		t.Errorf("with a fault the verdict is %s: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}

func TestTheSetupHidesNoLoss(t *testing.T) {
	r := prepareRun(t, borrowSession(t), withSetup(t, "app-by-http-publishes-in-the-handler"))
	v, err := r.recheck(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`app.0/broker "publish" #1 before`, "kill"))))
	wantViolated(t, v, err, properties.NoLostEvent)
}
