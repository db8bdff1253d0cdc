package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// DeliveryHold holds back one delivery. After its release, Answers holds back those to the publishes that were open until then.
type DeliveryHold struct {
	*MessageHold
	Answers *MessageHold
	// isOpen needs [Board.mu].
	isOpen map[*exchange]bool
}

// HoldDeliveryAfter lets so many deliveries to a role pass, and holds back the next one.
func (b *Board) HoldDeliveryAfter(role faults.Role, count int) *DeliveryHold {
	h := &DeliveryHold{isOpen: map[*exchange]bool{}}
	h.MessageHold = b.addMessageHold(func(c *conn, m numberedEvent) bool {
		isFromServer := m.event.Kind == frame.Push || m.event.Kind == frame.Reply
		if isDelivery := isFromServer && m.event.Message != nil && label.KindOf(m.label).MayDeliver(); !isDelivery || !c.link.name.Is(role) {
			return false
		}
		count--
		return count == -1
	})
	h.Answers = b.addMessageHold(func(c *conn, m numberedEvent) bool {
		if !c.link.name.Is(role) || label.KindOf(m.label) != label.KindPublish {
			return false
		}
		isReleased, wasOpen := h.fault.state == StateHealed, h.isOpen[m.exchange]
		if m.event.Kind == frame.Reply {
			delete(h.isOpen, m.exchange)
		} else if m.event.Kind == frame.Request && !isReleased {
			h.isOpen[m.exchange] = true
		}
		return isReleased && wasOpen
	})
	return h
}

// AwaitsAnswer reports whether Answers holds a message, or is still to get one.
func (h *DeliveryHold) AwaitsAnswer() bool {
	h.board.mu.Lock()
	defer h.board.mu.Unlock()
	return len(h.isOpen) > 0 || h.Answers.fault.state == StateFired
}
