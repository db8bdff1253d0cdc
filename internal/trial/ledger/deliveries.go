package ledger

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
)

// deliveryLog holds the deliveries in the part of the history that has been read.
type deliveryLog struct {
	recorder                          *recorder.Recorder
	readCount, faultCount, probeCount int
	batchesByProgram                  map[faults.Role]*batchCounter
	byProgram                         map[faults.Role][]footprint.Delivery
	// activityByProgram counts the deliveries and the writes.
	activityByProgram map[faults.Role]int
	faultEvents       []history.Event
	// calls stand for the deliveries to handlers.
	calls []footprint.Delivery
}

func newDeliveryLog(r *recorder.Recorder) deliveryLog {
	return deliveryLog{recorder: r, byProgram: map[faults.Role][]footprint.Delivery{}, activityByProgram: map[faults.Role]int{}, batchesByProgram: map[faults.Role]*batchCounter{}}
}

func (l *deliveryLog) update() {
	events := l.recorder.History()
	for _, e := range events[l.readCount:] {
		if e.Fault != nil || e.Probe != nil {
			l.faultCount++
		}
		if e.Fault != nil {
			l.faultEvents = append(l.faultEvents, e)
		}
		if e.Probe != nil {
			l.probeCount++
		}
		if e.Call != nil {
			l.addCall(e)
		}
		if e.Wire != nil {
			l.readTraffic(e)
		}
	}
	l.readCount = len(events)
}

func (l *deliveryLog) readTraffic(e history.Event) {
	program, kind := history.ProgramBehind(e.Wire), label.KindOf(e.Wire.Label)
	if isMessage := e.Wire.EventID != "" || history.IsOfCalls(e.Wire); e.Wire.Write || e.Wire.Ended != "" || isMessage {
		l.activityByProgram[history.ProgramOf(e.Wire.Link)]++
	}
	batches := l.batchesByProgram[program]
	if batches == nil {
		batches = &batchCounter{}
		l.batchesByProgram[program] = batches
	}
	if e.Wire.What == history.WireRequest || e.Wire.What == history.WireOneWay {
		batches.observe(kind)
	}
	if !kind.MayDeliver() {
		return
	}
	for _, old := range l.recorder.OldEventsOf(e.Wire) { // without them, their commits would count for another event
		event := footprint.Event{ID: old.ID, Type: old.Type, OrderNames: []string{old.Order}, IsOld: true}
		l.byProgram[program] = append(l.byProgram[program], footprint.Delivery{Event: event, At: e.At, EarlierFaults: l.faultCount})
	}
	for i, c := range e.Wire.Carried() {
		batches.deliver(c.EventID)
		l.byProgram[program] = append(l.byProgram[program], footprint.Delivery{
			Event: footprint.Event{ID: c.EventID, Type: l.recorder.EventType(e.Wire, i), OrderNames: []string{c.Order}},
			At:    e.At, EarlierFaults: l.faultCount, EarlierBatchEnds: batches.endCount + l.probeCount,
		})
	}
}

func (l *deliveryLog) addCall(e history.Event) {
	o := cmp.Or(e.Call.Operation, &history.Operation{Name: manifest.OperationPlace, Order: e.Call.Order})
	event := footprint.Event{ID: callPrefix + e.Call.Order, Type: o.Name, OrderNames: []string{o.Order}}
	l.calls = append(l.calls, footprint.Delivery{Event: event, At: e.At, EarlierFaults: l.faultCount})
}

// faultsOf leaves out the faults on the other roles' processes.
func (l *deliveryLog) faultsOf(program faults.Role) (spans []footprint.Span) {
	for _, f := range history.NewView(l.faultEvents).Faults {
		if f.Fired != nil && (f.Kind.Traits().ActsOn == faults.AServer || history.ProgramOf(f.On) == l.recorder.Guests.ProcessOf(program)) {
			spans = append(spans, footprint.Span{From: f.Fired.At, To: cmp.Or(f.Healed, f.Released, f.Fired).At})
		}
	}
	return spans
}
