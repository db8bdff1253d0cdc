package plan_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func refusalsIn(cells []plan.Cell) []plan.Cell {
	return slices.DeleteFunc(slices.Clone(cells), func(c plan.Cell) bool { return c.Fault.Do != faults.Refuse })
}

func TestEachRoleMeetsEachPassingErrorOnce(t *testing.T) {
	t.Parallel()
	for _, target := range recordedTargets[:2] { // with three orders, and with one
		o := target.options()
		o.Faults = []faults.Kind{faults.Refuse}
		met := map[string]bool{}
		for _, c := range plan.New(target.recordings(t)[:1], o).Cells {
			if err := c.Scenario.Validate(); err != nil || c.Fault.Do != faults.Refuse || c.Fault.DurationText() != "" {
				t.Errorf("%s is no single refusal: %v", c, err)
			}
			if c.Fault.At.Link.Server == faults.Postgres {
				met[c.Fault.At.Link.Role+" "+string(c.Fault.With)] = true
			}
			if c.Fault.At.Label == "commit" && c.Fault.With != faults.SerializationFailure {
				t.Errorf("%s is not the likeliest error of a commit", c)
			}
		}
		if len(met) != 9 {
			t.Errorf("%s: three roles meet only these of three errors: %v", target.dir, met)
		}
	}
}

func TestTheHarnessDoesNotRefuseItsOwnOrders(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	o := target.options()
	o.HarnessWritesOrders = true
	for _, c := range refusalsIn(plan.New(target.recordings(t)[:1], o).Cells) {
		if c.Fault.At.Link.Is(faults.App) {
			t.Errorf("the plan has %s", c)
		}
	}
}

func TestRandomRefusalsFitTheirRequests(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	space := plan.NewSpace(target.shape(), target.recordings(t)[:1], 2, []faults.Kind{faults.Refuse})
	for i := range 100 {
		s := space.Draw(1, i)
		if err := s.Validate(); err != nil {
			t.Fatalf("scenario %d: %v", i, err)
		}
		for _, f := range s.Faults {
			isRead := strings.HasPrefix(f.At.Label, "select")
			if f.With == faults.ReadOnlyTransaction || f.At.Label == "commit" && f.With == faults.QueryCanceled || isRead && f.With != faults.QueryCanceled {
				t.Errorf("scenario %d has %s", i, f)
			}
		}
	}
}

func TestAPublishGetsOnlyTheRefusalsThatApplyToIt(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	for _, c := range []struct {
		broker       brokers.Kind
		answers      brokers.Answers
		whole, quick string
	}{
		{brokers.RabbitMQ, 0, "", ""},
		{brokers.RabbitMQ, brokers.Acknowledged, "nack channel-closed blocked1s", "nack"},
		{brokers.RabbitMQ, brokers.AtCommit, "channel-closed blocked1s", "channel-closed"},
		{brokers.SQS, brokers.Acknowledged | brokers.AsBatchEntry, "throttling batch-entry", "throttling"},
	} {
		recordings := target.recordings(t)[:1]
		for _, e := range recordings[0].History {
			if e.Wire != nil {
				e.Wire.Answers = c.answers
			}
		}
		for isQuick, want := range map[bool]string{false: c.whole, true: c.quick} {
			o := target.options()
			o.Broker, o.Quick = c.broker, isQuick
			var got []string
			for _, cell := range refusalsIn(plan.New(recordings, o).Cells) {
				if cell.Fault.At.Link.Server == faults.Broker {
					got = append(got, string(cell.Fault.With)+cell.Fault.DurationText())
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s with the answers %b, quick: %t: got %q, want %q", c.broker, c.answers, isQuick, got, want)
			}
		}
	}
}

func TestEachWriteOfTheOrderMeetsEachErrorWhereATransactionGoesOn(t *testing.T) {
	t.Parallel()
	target := recordedTargets[0]
	for _, kind := range []databases.Kind{databases.Postgres, databases.MariaDB} {
		for _, isQuick := range []bool{true, false} {
			o, recordings := target.options(), target.recordings(t)[:1]
			o.Quick, recordings[0].History[0].Trial.Database = isQuick, kind
			database, isPlanned := databases.Of(kind), map[string]bool{}
			for _, c := range refusalsIn(plan.New(recordings, o).Cells) {
				f := c.Fault
				isPlanned[f.At.Label+" "+string(f.With)] = true
				isPlainRead := strings.HasPrefix(f.At.Label, "select") // the stored history marks no read as locking
				if err := database.CheckFault(f); err != nil || kind == databases.MariaDB && (isPlainRead || f.At.Label == "commit" && f.With != databases.MySQLDeadlock) {
					t.Errorf("%s cannot fire on %s: %v", c, kind, err)
				}
			}
			for _, cell := range []string{"insert outbox 1205", "insert outbox 1213", "insert orders 1213"} {
				if isPlanned[cell] != database.ContinuesAfterError {
					t.Errorf("%s, quick %v: %s is planned: %v", kind, isQuick, cell, isPlanned[cell])
				}
			}
		}
	}
}
