package trial

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file has what a trial does for a consumer in the process of the app or of the relay. See [history.Guest].

func guestsOf(m manifest.Manifest) (list history.Guests) {
	for _, c := range manifest.ConsumersOf(m) {
		if c.In == "" {
			continue
		}
		g := history.Guest{Program: faults.Role(c.Key), Host: faults.Role(c.In)}
		for _, name := range manifest.DestinationNames(m) {
			if manifest.FootprintOf(c.Consumer).Calls(name) {
				g.Calls = append(g.Calls, faults.DestinationNamed(name))
			}
		}
		list = append(list, g)
	}
	return list
}

// callerOn returns the consumer whose calls the link carries, or "". A live trial has yet to learn whether there is a guest.
func (t *trial) callerOn(link faults.Link) faults.Role {
	switch {
	case link.Server.DestinationName() == "":
		return ""
	case link.Is(faults.Consumer):
		return faults.Role(link.Role)
	case t.live != nil:
		return faults.Role(link.Role)
	}
	return t.recorder.Guests.OwnerOf(link.String(), "")
}

// awaitGuests waits for the guests with ready: subscribed whose hosts run. One replica is enough, because a subscription may be exclusive.
func (t *trial) awaitGuests(ctx context.Context) error {
	for _, g := range t.recorder.Guests {
		p := t.launcher.Target.Process(string(g.Program))
		hosts, end := t.instances.WithRole(g.Host), t.recorder.Elapsed()+p.StartBudget()
		if !p.Ready.Subscribed {
			continue
		}
		err := t.recorder.PollUntil(ctx, func() (bool, error) {
			if slices.ContainsFunc(hosts, (*target.Instance).HasSubscribed) || !hosts[0].Status().IsRunning {
				return true, nil
			}
			isLate := t.recorder.Elapsed() > end
			if isLate && !t.limits.HasFaults {
				return false, hosts[0].NewError(target.StageReady, "has not asked the broker for messages", "check "+string(g.Program)+".in, or raise its ready-within")
			}
			return isLate || t.hasFaultFired(), t.health.Err()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *trial) hasFaultFired() bool {
	return slices.ContainsFunc(t.recorder.History(), func(e history.Event) bool { return e.Fault != nil })
}
