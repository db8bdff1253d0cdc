package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// The races in this file can happen only after a kill. So their cells are planned from the trial in which the kill
// happened, and not from a recorded run.

// ListenRaceCells returns a cell in which the next order commits between a restarted relay's first read and its
// LISTEN. A relay that reads first and listens afterwards misses that order. The argument rec is a trial in which
// the relay was killed while it had no work. The result is empty if the relay listens first, or never listens.
func ListenRaceCells(rec Recording) []Cell {
	run := parseRecording(rec)
	s := run.Scenario
	on, firedAt, fired := run.firstFiredFault()
	if !fired || len(s.Faults) != 1 || s.Faults[0].Do != faults.Kill || !on.Is(faults.Relay) || s.Replicas > 1 {
		return nil
	}
	read, listen := findReadAndListenPoints(rec.History, on.To(faults.Postgres), firedAt)
	commit := run.traffic.NextCommit(firedAt, "")
	// If the commit has different occurrence numbers before and after its reply, an earlier order sent a request
	// with the same label and number. The hold would then delay the wrong request.
	if read == nil || commit == nil || commit.Before.N != commit.After.N || publishesEarlierOrder(rec.History, firedAt) {
		return nil
	}
	s.Faults = slices.Insert(commit.HoldsToCommitBetween(read, listen), 1, s.Faults[0])
	return []Cell{{RunName: run.nameIncludingFirstFault(), Fault: s.Faults[2], Scenario: s, Rank: rankLateCommit}}
}

// findReadAndListenPoints returns the points of a restarted relay's first read and of the LISTEN after that read. The
// first point has the label that the read would have if it found no rows.
func findReadAndListenPoints(h []history.Event, link faults.Link, killedAt int) (read, listen *faults.Point) {
	var idleRead label.Label
	idleReplies := map[label.Label]int{}
	for i, e := range h {
		w := e.Wire
		if w == nil || w.Link != link.String() {
			continue
		}
		switch l := label.Of(w.Label); {
		case i < killedAt && l.IsIdle() && w.What == history.WireReply:
			idleReplies[l]++
		case i < killedAt || w.What != history.WireRequest:
		case l.Kind() == label.KindListen && idleRead == "":
			return nil, nil
		case l.Kind() == label.KindListen:
			return &faults.Point{Link: link, Label: string(idleRead), N: idleReplies[idleRead] + 1, Moment: faults.After},
				&faults.Point{Link: link, Label: w.Label, N: w.N, Moment: faults.Before}
		case idleRead == "" && l.Kind() == label.KindSelect && l.HasObject():
			idleRead = l.WithoutIdle().WithIdle()
		}
	}
	return nil, nil
}

// publishesEarlierOrder reports whether an order that was placed before the given history index is published after
// that index.
func publishesEarlierOrder(h []history.Event, index int) bool {
	wasCalled := map[string]bool{}
	for i := range h[:index] {
		if call := h[i].Call; call != nil {
			wasCalled[call.Order] = true
		}
	}
	return slices.ContainsFunc(h[index:], func(e history.Event) bool {
		return e.Wire != nil && label.KindOf(e.Wire.Label) == label.KindPublish && wasCalled[e.Wire.Order]
	})
}

// ConsumerIsConcurrent reports whether a consumer ended one transaction while it had another one open. Such a
// consumer works on several messages at once.
func ConsumerIsConcurrent(rec Recording) bool {
	return slices.ContainsFunc(history.ReadTraffic(rec.History).Completed, func(e *history.Exchange) bool {
		return e.IsBetween(faults.Consumer, faults.Postgres) && e.EndsTx() && e.InstanceInTx
	})
}

// DuplicateRaceCells returns a cell in which a consumer processes an event and its duplicate at the same time. The
// first delivery's write is held until the second delivery has checked whether the event was already applied. A
// consumer that checks first and writes afterwards then applies the event twice. The argument rec is a trial in
// which a kill caused a duplicate.
//
// The result is empty if the consumer writes without a check, because Postgres then reports the conflict. The
// result is also empty if both deliveries went to one instance that handles one message at a time.
func DuplicateRaceCells(rec Recording, concurrent bool) []Cell {
	list := rec.Run.Scenario.Faults
	if len(list) != 1 || list[0].Do != faults.Kill || list[0].Instance().Is(faults.Consumer) {
		return nil
	}
	first, duplicate := firstDuplicateDeliveryIndexes(rec.History)
	instanceAt := func(index int) string { return history.InstanceOf(rec.History[index].Wire.Link) }
	if duplicate < 0 || !concurrent && instanceAt(first) == instanceAt(duplicate) {
		return nil
	}
	all := history.ReadTraffic(rec.History).Completed
	check, effect := findDuplicateCheckAndEffect(all, instanceAt(first), first)
	if effect == nil {
		return nil
	}
	until := check.Point(faults.After, true)
	until.N = 1 // the first check after the duplicate was delivered
	for _, e := range all {
		if e.Series() == check.Series() && e.SentIndex < duplicate {
			until.N++
		}
	}
	return []Cell{rec.Run.cellWithFaults(list[0], history.HoldUntil(effect.Point(faults.Before, true), until))}
}

// firstDuplicateDeliveryIndexes returns the indexes of the first two deliveries of one event to one consumer, or -1 for both. RabbitMQ
// has another name for each replica, so a delivery to one of those counts if the event was published again before it.
func firstDuplicateDeliveryIndexes(h []history.Event) (first, duplicate int) {
	deliveriesByEvent, lastPublishByEvent := map[string][]int{}, map[string]int{}
	for i, e := range h {
		w := e.Wire
		if w == nil || w.EventID == "" {
			continue
		}
		if history.RoleBehind(w) != faults.Consumer {
			if w.What == history.WireRequest || w.What == history.WireOneWay {
				lastPublishByEvent[w.EventID] = i
			}
			continue
		}
		for _, earlier := range deliveriesByEvent[w.EventID] {
			old := h[earlier].Wire
			isToReplica := old.Link != w.Link && lastPublishByEvent[w.EventID] > earlier
			if history.ProgramBehind(old) == history.ProgramBehind(w) && (old.Consumer == w.Consumer || isToReplica) {
				return earlier, i
			}
		}
		deliveriesByEvent[w.EventID] = append(deliveriesByEvent[w.EventID], i)
	}
	return -1, -1
}

// findDuplicateCheckAndEffect returns an instance's first write after a delivery, and its last read before
// that write. Both are nil if the instance writes without a read.
func findDuplicateCheckAndEffect(all history.Exchanges, instance string, delivery int) (check, effect *history.Exchange) {
	for _, e := range all {
		switch {
		case e.SentIndex < delivery || e.Link.Instance.String() != instance || e.Link.Server != faults.Postgres:
		case e.HasVisibleEffect() && (check == nil || e.LabelDependsOnReply):
			return nil, nil
		case e.HasVisibleEffect():
			return check, e
		case e.Kind == label.KindSelect && (e.Label.HasObject() || e.Label.IsIdle()):
			check = e
		case e.Label.IsIdle(): // a write that found that its row already exists
			return nil, nil
		}
	}
	return nil, nil
}
