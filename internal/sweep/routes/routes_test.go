package routes

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestJobsAndMessagesNeverShareAnEntry(t *testing.T) {
	mail, job := manifest.Route{Owes: []string{"mail"}}, manifest.Route{Owes: []string{"job insert invoices"}}
	kinds := []*lesson{{entry: mail}, {entry: job, isOfJobs: true}}
	for _, c := range []struct {
		listed manifest.Route
		want   string
	}{
		{manifest.Route{}, "[a a #2]"}, {job, "[a #2 a]"}, {manifest.Route{Owes: []string{"job insert bills"}}, "[a #2 a]"}, {manifest.Route{Owes: []string{"call"}}, "[a a #2]"},
	} {
		if got := fmt.Sprint(namesOfKinds("a", kinds, map[string]manifest.Route{"a": c.listed})); got != c.want {
			t.Errorf("with %v, got %s, want %s", c.listed.Owes, got, c.want)
		}
	}
}

func TestAFailedTransactionIsARouteOnlyIfItHadAnOutputInThePass(t *testing.T) {
	for _, outputs := range [][]string{nil, {"order.expired"}} {
		l := &lesson{sample: &sample{request: manifest.RequestFor(&transaction.Script{})}, whyFailed: "duplicate key"}
		l.kind.Outputs = outputs
		if l.storesNoEvent() != (outputs == nil) {
			t.Errorf("with the outputs %q, it stores no event: %v", outputs, l.storesNoEvent())
		}
	}
}
