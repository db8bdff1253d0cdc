package parts

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
)

// EventIDHeader is the message header that carries the event's id. The header Nats-Msg-Id is deliberately not
// used. With Nats-Msg-Id, NATS would drop duplicates, and the consumer's own deduplication would not be tested.
const EventIDHeader = "Event-Id"

// Event announces an order to other services.
type Event struct {
	ID      string
	Payload []byte // JSON
}

type eventPayload struct {
	Order    string `json:"order"`
	Customer string `json:"customer"`
	Padding  string `json:"padding,omitempty"`
}

// NewEvent returns the event of an order. The event gets a new id, which stays the same each time the event is
// published.
func NewEvent(order, customer string) Event { return Request{Order: order, Customer: customer}.Event() }

// Event is like [NewEvent], and the event also carries the request's padding.
func (r Request) Event() Event {
	text, err := json.Marshal(eventPayload{Order: r.Order, Customer: r.Customer, Padding: r.Padding})
	if err != nil {
		panic(err) // encoding strings as JSON cannot fail
	}
	return Event{ID: newEventID(), Payload: text}
}

// newEventID returns a random UUID (RFC 9562, version 4).
func newEventID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // crypto/rand documents that Read never fails
	b[6] = b[6]&0x0f | 0x40
	b[8] = b[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// OrderOf reads the order from an event's payload.
func OrderOf(data []byte) (string, error) {
	var p eventPayload
	if err := json.Unmarshal(data, &p); err != nil {
		return "", fmt.Errorf("read the payload: %w", err)
	}
	if p.Order == "" {
		return "", fmt.Errorf("read the payload: it names no order")
	}
	return p.Order, nil
}

// customerOf returns the customer in an event's payload, or "" if there is none.
func customerOf(data []byte) string {
	var p eventPayload
	_ = json.Unmarshal(data, &p) // an unreadable payload has no customer
	return p.Customer
}
