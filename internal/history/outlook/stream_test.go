package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

func TestAReaderOfTheLogGetsTwoMinutesToReconnect(t *testing.T) {
	for pause, wantsExtraOrder := range map[time.Duration]bool{2 * time.Minute: false, time.Hour: true} {
		w := newWorld(t, unstated())
		reply := w.request(history.Wire{Link: relayToPostgres, Label: string(label.StartReplication), Conn: 7})
		w.add(reply)
		w.cut(relayToPostgres)
		w.add(history.Event{Wire: &history.Wire{What: history.WireClose, Link: relayToPostgres, Conn: reply.Wire.Conn}})
		w.place("o1")
		w.after(pause, func() { w.deliver("o1") })
		if _, hasExtraOrder := w.waitForVerdict().probeAt[history.ProbeOrder]; hasExtraOrder != wantsExtraOrder {
			t.Errorf("after a pause of %v, the extra order is %t, want %t", pause, hasExtraOrder, wantsExtraOrder)
		}
	}
}
