package trial

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/route"
)

func TestADeliveryWithoutAHoldWaitsOnlyBehindItsOwnProgram(t *testing.T) {
	const stock, shipping faults.Role = "consumers.stock", "consumers.shipping"
	delivered := []route.Message{{Program: stock, At: 1}, {Program: shipping, At: 2}, {Program: faults.App, At: 3}, {Program: stock, At: 4}, {Program: shipping, At: 5}}
	postponeDeliveries(delivered, faults.Consumer, []time.Duration{2, 9})
	var times []int64
	for _, m := range delivered {
		times = append(times, int64(m.At))
	}
	if got := fmt.Sprint(times); got != "[2 9 3 4 9]" {
		t.Errorf("the programs got their messages at %s", got)
	}
}
