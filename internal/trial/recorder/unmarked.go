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
	// messagesByRelay holds the unmarked messages of each relay. A fault or a restart moves the relay's messages to the
	// set messagesOfInterruptedRelays.
	messagesByRelay             map[faults.Instance]map[string]bool
	messagesOfInterruptedRelays map[string]bool
	// hasOpenWriteByConn is true for a connection whose open transaction has changed rows.
	hasOpenWriteByConn map[int]bool
}

func newUnmarkedEvents() unmarkedEvents {
	return unmarkedEvents{messagesByRelay: map[faults.Instance]map[string]bool{}, messagesOfInterruptedRelays: map[string]bool{}, hasOpenWriteByConn: map[int]bool{}}
}

// observe updates the state with an observation from a relay's link. A reply of the server counts even if the
// relay never receives the reply.
func (u unmarkedEvents) observe(o wire.Observation, w *properties.Wire) {
	relay := o.Link.Instance
	if o.Link.Server == faults.Broker {
		if IsPublish(o) && o.Event.Message != nil {
			message := messageKey(w, o.Event.Message)
			getOrCreateInnerMap(u.messagesByRelay, relay)[message] = true
			delete(u.messagesOfInterruptedRelays, message)
		}
		return
	}
	switch o.Kind {
	case properties.WireOneWay:
		// The relay confirms a WAL position for its replication slot, which marks its messages as sent.
		if !o.Event.Idle {
			delete(u.messagesByRelay, relay)
		}
	case properties.WireReply, properties.WireAnswered:
		wrote := u.hasOpenWriteByConn[o.ConnID] || o.Event.ChangedRows
		u.hasOpenWriteByConn[o.ConnID] = wrote && o.Event.InTransaction
		if wrote && o.Event.TransactionOutcome == history.EndedCommit {
			delete(u.messagesByRelay, relay)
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

// noteRelayInterrupted notes that a fault hit the relay, or that the relay was restarted.
func (u unmarkedEvents) noteRelayInterrupted(relay faults.Instance) {
	maps.Copy(u.messagesOfInterruptedRelays, u.messagesByRelay[relay])
	delete(u.messagesByRelay, relay)
}

// RelayMayRepublish reports whether a fault or a restart has interrupted a relay between publishing a message and
// marking it. If anyRelay is true, an unmarked message counts even if its relay was not interrupted.
func (a *Activity) RelayMayRepublish(anyRelay bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.unmarkedEvents.messagesOfInterruptedRelays) > 0 || anyRelay && len(a.unmarkedEvents.messagesByRelay) > 0
}
