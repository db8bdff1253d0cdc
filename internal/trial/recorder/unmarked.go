package recorder

import (
	"crypto/sha256"
	"fmt"
	"maps"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// unmarkedEvents tracks the messages that relays have published and not yet marked as sent. If a fault hits a
// relay between those two steps, the message is published again when the lease on its row expires. The relays look
// idle until the lease expires.
type unmarkedEvents struct {
	// byRelay holds the unmarked messages of each relay. A fault or a restart moves the relay's messages to the
	// set interruptedMessages.
	byRelay     map[faults.Instance]map[string]bool
	interrupted map[string]bool
	// wrote is true for a connection whose open transaction has changed rows.
	wrote map[int]bool
}

func newUnmarkedEvents() unmarkedEvents {
	return unmarkedEvents{byRelay: map[faults.Instance]map[string]bool{}, interrupted: map[string]bool{}, wrote: map[int]bool{}}
}

// observe updates the state with an observation from a relay's link. A reply of the server counts even if the
// relay never receives the reply.
func (u unmarkedEvents) observe(o wire.Observation, w *properties.Wire) {
	relay := o.Link.Instance
	if o.Link.Server == faults.Broker {
		if IsPublish(o) && o.Event.Message != nil {
			message := messageKey(w, o.Event.Message)
			innerMap(u.byRelay, relay)[message] = true
			delete(u.interrupted, message)
		}
		return
	}
	switch o.What {
	case properties.WireOneWay:
		// The relay confirms a WAL position for its replication slot, which marks its messages as sent.
		if !o.Event.Idle {
			delete(u.byRelay, relay)
		}
	case properties.WireReply, properties.WireAnswered:
		wrote := u.wrote[o.Conn] || o.Event.Write
		u.wrote[o.Conn] = wrote && o.Event.InTransaction
		if wrote && o.Event.Ended == history.EndedCommit {
			delete(u.byRelay, relay)
		}
	}
}

// messageKey returns a key that is the same for all duplicates of a message. The key consists of the message's
// event ids, or of a hash of its body if it has none.
func messageKey(w *properties.Wire, m *frame.Message) string {
	if w.EventID != "" {
		return fmt.Sprint(w.EventID, w.More)
	}
	return fmt.Sprintf("%x", sha256.Sum256(m.Data))
}

// interrupt notes that a fault hit the relay, or that the relay was restarted.
func (u unmarkedEvents) interrupt(relay faults.Instance) {
	maps.Copy(u.interrupted, u.byRelay[relay])
	delete(u.byRelay, relay)
}

// MayRepublish reports whether a fault or a restart has interrupted a relay between publishing a message and
// marking it. If anyRelay is true, an unmarked message counts even if its relay was not interrupted.
func (a *Activity) MayRepublish(anyRelay bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.unmarked.interrupted) > 0 || anyRelay && len(a.unmarked.byRelay) > 0
}
