package scenario

import (
	"strings"
	"testing"
)

func TestABulkStepHasOnlyItsOwnOrders(t *testing.T) {
	step := Step{Bulk: &Bulk{Orders: 12, Prefix: "p1"}}
	for order, want := range map[string]bool{"p11": true, "p112": true, "p113": false, "p10": false, "p101": false, "p1": false, "b1": false, "1": false} {
		if got := step.Has(order); got != want {
			t.Errorf("%s: got %t", order, got)
		}
	}
}

func TestLoadAndTimeThatMakeNoSenseAreRefused(t *testing.T) {
	const order, point = "workload: [{place: {order: o1}}]\n", `at: 'relay.0/broker "publish" #1 before'`
	for text, want := range map[string]string{
		"workload: [{bulk: {orders: 5000, padding: 10000}}]":                                 "",
		"workload: [{bulk: {orders: 5000, padding: 20000}}]":                                 "less padding",
		order + "faults: [{" + point + ", do: cut, for: 2s}, {do: elapse 1h}]":               "",
		order + "faults: [{" + point + ", do: cut}, {do: elapse 1h}]":                        "put it after a kill",
		order + "faults: [{at: clock 0s, do: kill relay.0, for: the workload}]":              "",
		order + "pace: batch\nfaults: [{at: clock 0s, do: kill relay.0, for: the workload}]": "use pace stepwise",
	} {
		_, err := Parse([]byte("version: 1\n" + text))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", text, err, want)
		}
	}
}
