package footprint

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// callOf reads a step such as `POST /sms {"to":"ann"} Idempotency-Key=e1`.
func callOf(step string, at time.Duration) Call {
	words := strings.Fields(step)
	m := manifest.Message{Topic: words[1], Body: []byte(words[2]), Header: map[string][]string{}}
	for _, word := range words[3:] {
		name, value, _ := strings.Cut(word, "=")
		m.Header[name] = []string{value}
	}
	return Call{At: at, Destination: "hook", Message: m, IsIdempotent: words[0] == "PUT"}
}

func TestCallsAreLearned(t *testing.T) {
	for steps, want := range map[string]string{
		`POST /v1/orders/N/paid {}`:                         "[call hook /v1/orders/*/paid]",
		`POST /sms {}; insert inbox event_id=eN`:            "[set inbox, call hook /sms]",
		`POST ann@example.com oN; POST bob@example.com oN`:  "[call hook x2]",
		`POST /token {}; POST /sms oN`:                      "[call hook /sms]",
		`POST /charge oN; POST /sms {}`:                     "[call hook /charge, call hook /sms]",
		`POST /sms oN; POST /sms oN`:                        "[]",
		`POST /sms oN; insert failed_deliveries order_id=N`: "[]",
	} {
		if got := Learn(recordOf(forOrders(3, "get N; "+steps)...)).String(); got != want {
			t.Errorf("%s: learned %s, want %s", steps, got, want)
		}
	}
}

func TestACallIsDueAtLeastOnce(t *testing.T) {
	for _, c := range []struct{ line, steps, want string }{
		{"call hook", `get 1; POST /a o1; get 1; POST /a o1`, "1"},
		{"call hook", `get 1; get 2; POST /a o1; POST /a o1`, "10"},
		{"call hook", `get 1; get 2; POST /a ["o1","o2"]`, "11"},
		{"call hook", `get 1; get 2; POST /orders/1 {}`, "10"},
		{"call hook", `get 1; get 2; POST /a {}; POST /a {}`, "11"},
		{"call hook", `get 1; get 2; POST /a {}`, "?1"},
		{"call hook", `get 1; fault; ack; get 2; POST /a {}`, "01"},
		{"call hook", `get 1; fault; get 2; POST /a {}`, "?1"},
		{"call hook", `get 1; upload; get 2`, "10"},
		{"call hook /a", `get 1; upload; get 2`, "?0"},
		{"call hook", `get 1; insert hook order_id=1`, "0"},
		{"set hook", `get 1; POST /a o1`, "0"},
		{"call hook /b", `get 1; POST /a o1; get 2; POST /b o2`, "01"},
		{"call hook x2", `get 1; POST /a o1; get 1; POST /a o1`, "0"},
		{"call hook x2", `get 1; POST /a o1; get 1; POST /a o1; POST /b o1`, "1"},
	} {
		if got := describe(Count(recordOf(strings.Split(c.steps, "; ")...), footprintOf(c.line))); got != c.want {
			t.Errorf("%+v: the counts are %s", c, got)
		}
	}
}

func TestWhichRepeatsTheReceiverCanRecognize(t *testing.T) {
	for call, want := range map[string]bool{
		`POST /a o1`:                               false,
		`PUT /a o1`:                                true,
		`POST /a {"event":"e1","attempt":N}`:       true,
		`POST /a {} Idempotency-Key=k`:             true,
		`POST /a {"event":"e1"} Idempotency-Key=N`: false,
		`POST /a o1 Message-Id=m`:                  true,
		`POST /a o1 Message-Id=mN`:                 false,
	} {
		if o := Count(recordOf(forOrders(2, "get 1; "+call)...), footprintOf("call hook"))[0]; o.Times != 1 || (len(o.Unkeyed) == 0) != want {
			t.Errorf("%s: the outcome is %+v", call, o)
		}
	}
}

func TestACallThatNamesNothingIsKnownByItsKey(t *testing.T) {
	for repeat, want := range map[string]int{"a": 0, "c": 1} {
		steps := `get 1; POST /a {} Idempotency-Key=a; get 1; get 2; POST /a {} Idempotency-Key=` + repeat + `; POST /a {} Idempotency-Key=b`
		outcomes := Count(recordOf(strings.Split(steps, "; ")...), footprintOf("call hook"))
		if got := len(outcomes[0].Unkeyed) + len(outcomes[1].Unkeyed); got != want || describe(outcomes) != "11" {
			t.Errorf("%s: the outcomes are %+v, want %d without a key", steps, outcomes, want)
		}
	}
}

func TestACallThatNoLineNamesIsListedOnce(t *testing.T) {
	r := recordOf(forOrders(2, "get N; POST /a oN; POST /b/N oN")...)
	if got := fmt.Sprint(UnlistedCalls(r.Calls, footprintOf("call hook /a"))); got != "[call hook /b/*]" {
		t.Errorf("the unlisted calls are %s", got)
	}
}
