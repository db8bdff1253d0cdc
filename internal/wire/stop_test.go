package wire

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

func TestADelayedStopLetsAJobReadButNotFinish(t *testing.T) {
	pg, nats := serve(t), serve(t)
	tr := newTrial(t, faults.Fault{Do: faults.Stop, At: point(t, `relay.0/postgres "update" #1 after`), Later: time.Second})
	job, publisher, otherRelay := dial(t, tr.link(relay0, pg)), dial(t, tr.link(broker, nats)), dial(t, tr.link(relay1, pg))
	job.ask("update", "begin", "select")
	tr.wait()
	otherRelay.ask("delete")
	job.send("insert")
	publisher.send("publish")
	tr.until("both held", func() bool { return tr.LinkState(relay0).HeldFrameCount+tr.LinkState(broker).HeldFrameCount == 2 })
	if got := slices.Concat(pg.texts(), nats.texts()); !slices.Equal(got, []string{"update", "begin", "select", "delete"}) {
		t.Errorf("the servers got %q", got)
	}
	tr.MarkSignalled(0)
	dial(t, tr.network.linksByName[relay0].proxy.Listen).ask("update")
	tr.Heal(0)
	job.want("+")
	publisher.want("+")
	job.ask("insert")
}
