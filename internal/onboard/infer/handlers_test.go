package infer

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
)

func TestTheEffectsOfHandlers(t *testing.T) {
	const ticket = `INSERT tickets ref[text]:'TOKEN'`
	for name, c := range map[string]struct {
		changes []string
		want    string
	}{
		"by the token":           {usualChanges("," + ticket), "[insert tickets]"},
		"by the row's id":        {usualChanges(`INSERT tickets n[bigint]:EVENT o[bigint]:ROW`), "[insert tickets]"},
		"written with the order": {[]string{orderRow, outboxRow, "," + ticket, markAsSent}, "[]"},
		"two rows":               {usualChanges(ticket, ticket), "[insert tickets x2]"},
		"a status":               {usualChanges(`UPDATE orders id[bigint]:ROW note[text]:'TOKEN' status[text]:'done'`), "[set orders.status = done]"},
		"a counter":              {usualChanges(`UPDATE readers name[text]:'all' total[bigint]:EVENT`), "[adjust readers.total]"},
		"an archive of jobs":     {usualChanges(`,INSERT notes payload[jsonb]:'{"order":"TOKEN"}'`), "[]"},
	} {
		k := service{changes: c.changes}.watch().Infer(false)
		if got := fmt.Sprint(k.Handlers.Footprint["place"]); got != c.want || k.Committed.Value != "SELECT note, id FROM orders" {
			t.Errorf("%s: the keys are %+v, want the effects %s", name, k, c.want)
		}
	}
}

func TestARowThatIsKeyedByTheTokenIsNotTheOrder(t *testing.T) {
	changes := []string{orderRow, `,INSERT readers name[text]:'TOKEN'`, outboxRow, markAsSent}
	if got := (service{changes: changes, answer: `{"id":ROW}`}).watch().Infer(false).Committed.Value; got != "SELECT note, id FROM orders" {
		t.Errorf("committed is %s", got)
	}
}

func TestASecondCommitOfTheRequestIsNoHandler(t *testing.T) {
	const note = `INSERT notes ref[text]:'TOKEN'`
	for name, c := range map[string]struct {
		changes      []string
		timeToAnswer time.Duration
		isHandler    bool
	}{
		"before the answer":         {[]string{orderRow, note}, time.Millisecond, false},
		"after the answer":          {[]string{orderRow, note}, 0, true},
		"quick, but from an outbox": {usualChanges(note), time.Millisecond, true},
	} {
		seen := service{changes: c.changes}.watch()
		for i := range seen.Orders {
			begin := time.Duration(i+1) * time.Second
			seen.Requests = append(seen.Requests, footprint.Span{From: begin, To: begin + c.timeToAnswer})
		}
		if got := seen.Infer(false).Handlers; got.AreKnown() != c.isHandler || got.AreOfRequests == c.isHandler {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
