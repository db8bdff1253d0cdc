package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// HoldDeliveries holds back the deliveries to a role. The second hold is for the answers to publishes that come behind such a
// delivery on its connection.
func (b *Board) HoldDeliveries(role faults.Role) (deliveries, answers *MessageHold) {
	isBlocked := map[*conn]bool{}
	answers = b.addMessageHold(func(c *conn, m numberedEvent) bool {
		return isBlocked[c] && m.event.Kind == frame.Reply && label.KindOf(m.label) == label.KindPublish
	})
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		kind := label.KindOf(m.label)
		isDelivery := kind == label.KindDeliver || kind == label.KindGet && m.event.Kind == frame.Reply
		isHeld := isDelivery && m.event.Message != nil && c.link.name.Is(role)
		isBlocked[c] = isBlocked[c] || isHeld
		return isHeld
	}), answers
}

// HoldDeliveryAfter lets so many deliveries to a role pass, and holds back the next one.
func (b *Board) HoldDeliveryAfter(role faults.Role, count int) *MessageHold {
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		isFromServer := m.event.Kind == frame.Push || m.event.Kind == frame.Reply
		if isDelivery := isFromServer && m.event.Message != nil && label.KindOf(m.label).MayDeliver(); !isDelivery || !c.link.name.Is(role) {
			return false
		}
		count--
		return count == -1
	})
}
