package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAServerIsAwayForAWhile(t *testing.T) {
	const away = `cut at relay.0/broker "publish" #1 before, for the first retries; ` +
		`cut relay.0/postgres at relay.0/broker "publish" #1 before, for 8s; cut at relay.0/broker "publish" #1 before`
	consumer := newTape("consumer")
	consumer.wire("consumer.0/broker", 9, properties.WirePush, 1, "deliver", 1, "", false)
	consumer.exchange("consumer.0/postgres", 1, 1, "insert effects", 1, "commit", true)
	service := newTape("app")
	service.exchange("app.0/broker", 1, 1, "publish", 1, "", true)
	for _, c := range []struct {
		name string
		tape *tape
		run  string
		o    Options
		want string
	}{
		{"a publish", relay(""), RunStepwise, Options{}, away},
		{"a publish that nothing answers", relay(properties.WireOneWay), RunStepwise, Options{}, away},
		{"an app that publishes", service, RunStepwise, Options{}, `cut at app.0/broker "publish" #1 before, for the first retries`},
		{"a consumer", consumer, RunStepwise, Options{}, `cut at consumer.0/postgres "insert effects" #1 before, for 8s; ` +
			`cut consumer.0/broker at consumer.0/postgres "insert effects" #1 before, for 8s`},
		{"a publish in another run", relay(""), RunBatch, Options{}, ""},
		{"no cuts", relay(""), RunStepwise, Options{Faults: []faults.Kind{faults.Kill}}, ""},
		{"some points", relay(""), RunStepwise, Options{PointFilter: "publish"}, ""},
		{"nobody publishes", newTape("relay"), RunStepwise, Options{}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			rec := c.tape.recording()
			rec.Run.Name = c.run
			cells := cellsOfRows(rec, c.o, "broker-outage", "relay-postgres-outage", "consumer-outage", "claim-outage")
			wantCells(t, cells, c.want)
			if got := OneCellPerFirstFaultKind(cells); len(got) > 0 {
				t.Errorf("%v gets a second fault", texts(got))
			}
		})
	}
}

func TestAConsumerGetsTheLongOutageWhereTheClockCanSkipIt(t *testing.T) {
	h := newTape("consumer")
	h.wire("consumer.0/broker", 9, properties.WirePush, 1, "deliver", 1, "", false)
	h.exchange("consumer.0/postgres", 1, 1, "insert effects", 1, "commit", true)
	rec := h.recording()
	rec.Run.Name = RunStepwise
	const at = ` at consumer.0/postgres "insert effects" #1 before, for the retries`
	wantCells(t, cellsOfRows(rec, Options{HasOwnConsumer: true, Broker: brokers.Redis}, "long-consumer-outage"), "cut"+at+"; cut consumer.0/broker"+at)
	wantCells(t, cellsOfRows(rec, Options{HasOwnConsumer: true, Broker: brokers.NATS}, "long-consumer-outage"), "")
	wantCells(t, cellsOfRows(rec, Options{Broker: brokers.Redis}, "long-consumer-outage"), "")
}
