package infer

import (
	"testing"
)

func TestEachProgramGetsOnlyItsOwnEffects(t *testing.T) {
	const ticket = `INSERT tickets event[bigint]:EVENT`
	for name, c := range map[string]struct {
		changeOfMailer            string
		kitchenTable, mailerTable string
	}{
		"two tables": {`consumer INSERT notes event[bigint]:EVENT`, "tickets", "notes"},
		"one table":  {ticket, "tickets", "tickets"},
	} {
		seen := service{changes: usualChanges(ticket, c.changeOfMailer), messages: []string{plainEvent}}.watch()
		deliveries := seen.Programs[0].Deliveries
		seen.Programs = []Program{{Key: "kitchen", Deliveries: deliveries}, {Key: "mailer", Deliveries: deliveries}}
		count := 0
		for i := range seen.Changes {
			if seen.Changes[i].IsByConsumer {
				seen.Changes[i].Program = seen.Programs[count%2].Key
				count++
			}
		}
		got := seen.Infer(false).EffectsByProgram
		for program, table := range map[string]string{"kitchen": c.kitchenTable, "mailer": c.mailerTable} {
			if got[program].Footprint.String() != "[insert "+table+"]" {
				t.Errorf("%s: %s has the effects %s, want one for %q", name, program, got[program].Footprint, table)
			}
		}
	}
}

// The consumer records every event in its inbox, and makes a ticket only for one type.
func TestAConsumerMayApplyOnlySomeTypes(t *testing.T) {
	seen := service{
		changes:  usualChanges(`INSERT inbox event[text]:'EVENT'`, `,INSERT tickets event[text]:'EVENT'`, `INSERT inbox event[text]:'pEVENT'`),
		messages: []string{`shop||Event-Id=EVENT|{"order":"TOKEN","type":"Placed"}`, `shop||Event-Id=pEVENT|{"order":"TOKEN","type":"Paid"}`},
	}.watch()
	k := seen.Infer(false)
	if got := k.EffectsByProgram["consumer"].Footprint.String(); got != "{Placed: [insert tickets]}" || k.Type.Value != "body:$.type" {
		t.Errorf("got %s, with the type %q", got, k.Type.Value)
	}
}

func TestTheCopiesOfOneEventAreNoTypes(t *testing.T) {
	for secondID, want := range map[string]string{"EVENT": "", "pEVENT": "topic"} {
		messages := []string{`kitchen||Event-Id=EVENT|{"order":"TOKEN"}`, `billing||Event-Id=` + secondID + `|{"order":"TOKEN"}`}
		if got := (service{changes: []string{orderRow}, messages: messages}).watch().Infer(false).Type.Value; got != want {
			t.Errorf("with the id %s, the type is %q, want %q", secondID, got, want)
		}
	}
}

func TestAnIdThatTheClientAddsIsNotTheEvents(t *testing.T) {
	for header, want := range map[string]string{"message-id": "body:$.order", "Event-Id": "header:Event-Id"} {
		seen := service{changes: usualChanges(), messages: []string{`shop||` + header + `=FRESH|{"order":"TOKEN"}`}}.watch()
		seen.Programs = nil
		if k := seen.Infer(false); k.ID.Value != want || k.Finding == "" {
			t.Errorf("with %s, the id is %+v and the finding %q", header, k.ID, k.Finding)
		}
	}
}

func TestOnlyTheEventOfAnOldOrderMayLackTheEffect(t *testing.T) {
	for order, want := range map[string]bool{"old": true, "o1": false} {
		seen := service{changes: usualChanges(`INSERT tickets event[bigint]:EVENT`), messages: []string{plainEvent}}.watch()
		ignored := Message{Topic: "shop", Header: map[string][]string{"Event-Id": {"7"}}, Body: []byte(`{"order":"` + order + `"}`)}
		seen.Programs[0].Deliveries = append([]Delivery{{Message: ignored}}, seen.Programs[0].Deliveries...)
		if got := seen.Infer(false).EffectsByProgram["consumer"]; got.AreKnown() != want {
			t.Errorf("%s: %+v", order, got)
		}
	}
}
