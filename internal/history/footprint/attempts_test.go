package footprint

import (
	"strings"
	"testing"
)

func TestRowsThatRecordAttemptsAreALog(t *testing.T) {
	const order, call = "app insert orders ref=oN status=new; get N; ", "POST /sms oN"
	moveTo := func(status string) string {
		return "update orders ref=oN status=" + status + ", insert steps ref=oN to=" + status
	}
	for steps, want := range map[string]string{
		moveTo("sending") + "; " + call + "; " + moveTo("sent"): "ignore steps",
		call + "; " + moveTo("sent"):                            "insert steps",
		call + "; insert sends ref=oN status_code=200":          "ignore sends",
		call + "; insert sends ref=oN amount=200":               "insert sends",
		"insert sends ref=oN status_code=0; " + call:            "insert sends",
	} {
		r := recordOf(forOrders(3, order+steps)...)
		if got := IgnoreLogs(Learn(r), r).String(); !strings.Contains(got, want) || !strings.Contains(got, "call hook /sms") {
			t.Errorf("%s: learned %s, want %s and the call", steps, got, want)
		}
	}
}

func TestTheRecordOfAFailedCallIsNoRepeat(t *testing.T) {
	const failed, sent = "get 1; insert sends ref=o1 status=failed", "get 1; POST /sms o1; insert sends ref=o1 status=sent"
	for steps, want := range map[string]string{failed + "; " + failed + "; " + sent: "1", sent + "; " + sent: "2", failed: "0"} {
		if got := describe(Count(recordOf(strings.Split(steps, "; ")...), footprintOf("call hook", "insert sends"))); got != want {
			t.Errorf("%s: the count is %s, want %s", steps, got, want)
		}
	}
}
