package infer

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestTheOrderIsFoundInTheEnvelopeOfAJob(t *testing.T) {
	for body, want := range map[string][2]string{
		`[[ROW], {}, {"chain":null}]`:                        {"", "body:$[0][0]"},
		`[[], {"order":ROW,"event_id":EVENT}, {}]`:           {"", "body:$[1].order"},
		`[{"order":ROW,"event_id":EVENT}]`:                   {"body:$", "body:$.order"},
		"\n\x05label\x12\x0e" + `{"order":"TOKEN"}` + "\x00": {"", "body:$.order"},
	} {
		k := service{changes: usualChanges(), messages: []string{"shop|||" + body}}.watch().Infer(false)
		if got := [2]string{k.Each.Value, k.Order.Value}; got != want {
			t.Errorf("for %q, event.each and event.order are %q, want %q", body, got, want)
		}
	}
}

func TestTheRecipientsOfAMailAreNoBatch(t *testing.T) {
	for body, each := range map[string]string{`{"to":["TOKEN"],"order":ROW}`: "", `{"to":["TOKEN"],"size":1}`: "body:$.to"} {
		k := service{changes: []string{orderRow}, messages: []string{"mail|||" + body}}.watch().Infer(false)
		if k.Each.Value != each || k.OrdersWithEvent != 3 {
			t.Errorf("%s: event.each is %+v, want %q; event.order is %+v", body, k.Each, each, k.Order)
		}
	}
}

// A job that holds a whole mail has many fields and a long body.
func BenchmarkInferWithLargeJobs(b *testing.B) {
	mail := `mail|||{"to":["TOKEN@example.com"],"order":ROW,"html":"` + strings.Repeat(`<td style=\"width: 10px\">\n`, 400) + `"`
	for i := range 20 {
		mail += fmt.Sprintf(`,"option%d":true`, i)
	}
	seen := service{changes: []string{orderRow}, messages: []string{mail + "}", `log|||{"args":[EVENT]}`, `hooks|||{"args":[EVENT]}`}}.watch()
	seen.Messages = slices.Repeat(seen.Messages, 3)
	for b.Loop() {
		seen.Infer(false)
	}
}
