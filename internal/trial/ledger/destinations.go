package ledger

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// AddDestination makes the reader and its recorder read the messages of a further destination too.
func (r *Reader) AddDestination(d *target.Destination) {
	c := r.Config
	c.Stream, c.EventReader, c.Notes, c.Noun = d.Stream, d.EventReader, nil, history.NounOf(&history.Trial{}, d.Server)
	r.further = append(r.further, &Reader{Config: c, destination: d.Server, orders: r.orders, orderByRowID: r.orderByRowID})
	r.Recorder.AddDestination(d.Server, d.EventReader, d.Stream)
}

// at returns the reader of the further destination with this server, or else r.
func (r *Reader) at(s faults.Server) *Reader {
	if i := slices.IndexFunc(r.further, func(d *Reader) bool { return d.destination == s }); i >= 0 {
		return r.further[i]
	}
	return r
}

// readEventsAt reads the log of d, which is r or one of its further readers, and finds the call of each event.
func (r *Reader) readEventsAt(ctx context.Context, d *Reader) error {
	if err := d.readBrokerLog(ctx); err != nil {
		return err
	}
	if err := r.learnNamesFor(ctx, d); err != nil {
		return err
	}
	return d.assignEvents(ctx)
}

func (r *Reader) readEvents(ctx context.Context) error {
	if err := r.readEventsAt(ctx, r); err != nil {
		return err
	}
	for _, d := range r.further {
		if r.isFinalReading() {
			d.LastSnapshot.forgetBrokerLog()
		}
		if err := r.readEventsAt(ctx, d); err != nil {
			return err
		}
	}
	return nil
}

type callContent struct{ topic, body string }

// withoutCalls takes the new messages of the log, and leaves out the consumers' calls. A destination may get those beside the events.
func (r *Reader) withoutCalls(messages []broker.Message) (others []broker.Message) {
	if r.destination == faults.Broker || len(messages) == 0 {
		return messages
	}
	unread := map[callContent]int{}
	for _, c := range r.Recorder.CallsOf(faults.Consumer) {
		if c.Destination == r.destination.DestinationName() {
			unread[callContent{c.Message.Topic, string(c.Message.Body)}]++
		}
	}
	for _, content := range r.LastSnapshot.callsInLog {
		unread[content]--
	}
	for _, m := range messages {
		if content := (callContent{m.Topic, string(m.Data)}); unread[content] > 0 {
			unread[content]--
			r.LastSnapshot.callsInLog = append(r.LastSnapshot.callsInLog, content)
		} else {
			others = append(others, m)
		}
	}
	return others
}

// takeFurtherLedgers returns what [Reader.readEvents] has read, in the form of the history.
func (r *Reader) takeFurtherLedgers() (list []history.Ledger) {
	for _, d := range r.further {
		for _, l := range d.LastSnapshot.toHistoryLedgers() {
			if l.Name == history.LedgerLog || l.Name == history.LedgerOverlooked {
				l.Name = history.LedgerOf(l.Name, d.destination)
				list = append(list, l)
			}
		}
		d.LastSnapshot.overlooked = nil
	}
	return list
}

// missingAt returns the types of the events that a destination still lacks of a call, and whether they are due. The caller holds the lock.
func (o *Operations) missingAt(s faults.Server, c *operationCall) (missing []string, isDue bool) {
	if name := s.DestinationName(); name != "" {
		due := history.Operation{Events: manifest.EventsDueAt(o.manifest, name)[c.Name]}
		return due.MissingEvents(c.eventTypesAt[s]), c.isCommitted
	}
	return c.MissingEvents(c.eventTypesAt[s]), c.isCommitted && !c.hasNoEvent
}
