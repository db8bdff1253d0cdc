package footprint

import "testing"

func TestNoEffectHasAValueOfThisMachine(t *testing.T) {
	for step, want := range map[string]string{
		"update orders ref=oN packer=Ash":       "[set orders.packer]",
		"update orders ref=oN packer=on_ash":    "[set orders.packer]",
		"update orders ref=oN packer=cashier":   "[set orders.packer = cashier]",
		"update orders ref=oN node_name=qwzx":   "[set orders.node_name]",
		"update orders ref=oN node_status=done": "[set orders.node_status = done]",
		"POST /agents/ash/oN {}":                "[call hook /agents/*/*]",
		"POST /agents/all/oN {}":                "[call hook /agents/all/*]",
	} {
		r := recordOf(forOrders(3, "app insert orders ref=oN; get N; "+step)...)
		r.MachineNames = MachineNames{"ash", ""}
		if got := Learn(r).String(); got != want {
			t.Errorf("%s: got %s, want %s", step, got, want)
		}
	}
}
