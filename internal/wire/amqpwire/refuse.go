package amqpwire

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// A refused message never reaches the broker. For a nack or a return, the codec answers by itself, and renumbers the
// broker's later confirms. To close a channel, it sends the broker a request that must fail. The broker then closes
// the channel itself, with all that follows from that, and the codec only changes the reason.

// missingExchange is the exchange that the codec asks for to make the broker close a channel.
const missingExchange = "outboxtest.refusal"

var _ interface {
	frame.Refuser
	frame.Inserter
	frame.RefusalEnder
} = (*Conversation)(nil)

// connectionRefusals is the state of a connection's refusals.
type connectionRefusals struct {
	// latestChannel is the channel of the client's latest frame, or nil for a heartbeat. If that frame ends a
	// publish, latestPublish is set.
	latestChannel *channel
	latestPublish refusablePublish
	// answeringChannels are the channels whose answers wait for [Conversation.Insert].
	answeringChannels []*channel

	isBlocked         bool
	wantsBlockedNotes bool   // the client has announced the capability connection.blocked
	blockedFrames     []byte // what the client has sent while the connection is blocked
	blockedNotes      []byte // connection.blocked and connection.unblocked, until they are sent
}

// refusablePublish holds what a refusal has to know of a publish.
type refusablePublish struct {
	exchange, routingKey string
	bodySize             uint64
	refusedWith          faults.Refusal
}

// canBeKeptBack reports whether the message is small enough to wait at the proxy until its last frame.
func (p refusablePublish) canBeKeptBack() bool { return p.bodySize <= maxBufferedBodyBytes }

// channelRefusals is the state of a channel's refusals.
type channelRefusals struct {
	heldFrames []byte // the first frames of a publish that may yet be refused
	answers    []byte // the frames that answer refused publishes, until they are sent
	gaps       []gap  // in ascending order
	// closedWith is set once the codec has made the broker close the channel. closeFrame is what the client is told.
	closedWith faults.Refusal
	closeFrame []byte
}

// gap is a publish that has a delivery tag for the client, but never reached the broker.
type gap struct {
	clientTag     uint64
	nextBrokerTag uint64 // the tag that the broker gives to the next publish that reaches it
}

// answersTo returns the ways in which the broker can refuse a publish.
func (ch *channel) answersTo(x incompleteMessage) (a brokers.Answers) {
	if !x.publish.canBeKeptBack() {
		return 0
	}
	if ch.transactionID != "" {
		return brokers.AtCommit
	}
	if ch.hasConfirmsEnabled {
		a |= brokers.Acknowledged
	}
	if x.isMandatory {
		a |= brokers.IfUnroutable
	}
	return a
}

// Refuse makes the latest publish fail, or blocks the connection.
func (c *Conversation) Refuse(request frame.Event, r frame.Refusal) error {
	with, s := faults.Refusal(r.With), &c.refusals
	if err := brokers.Of(brokers.RabbitMQ).CheckRefusable(with, request.Answers); err != nil {
		return err
	}
	if !r.IsPoison && (c.closedByServer || s.latestChannel.closedByServer) {
		return errors.New("RabbitMQ had already closed the channel")
	}
	if with != brokers.Blocked {
		s.latestPublish.refusedWith = with
		return nil
	}
	if !s.isBlocked && s.wantsBlockedNotes {
		s.blockedNotes = appendMethod(s.blockedNotes, 0, connectionBlocked, "low on memory")
	}
	s.isBlocked = true
	return nil
}

// EndRefusal unblocks a blocked connection.
func (c *Conversation) EndRefusal(with string) {
	s := &c.refusals
	if faults.Refusal(with) != brokers.Blocked || !s.isBlocked {
		return
	}
	s.isBlocked = false
	if s.wantsBlockedNotes {
		s.blockedNotes = appendMethod(s.blockedNotes, 0, connectionUnblocked)
	}
}

// Edit keeps a refused publish from the broker, and adjusts the broker's answers to that.
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	s := &c.refusals
	switch {
	case dir == frame.FromServer:
		return c.editServerFrame(f)
	case s.latestChannel == nil:
		// A broker expects no heartbeats on a connection that it has blocked. This one does not know of the block.
		return f
	}
	if c.latestHeaderNeedsCopy {
		f, c.latestHeaderNeedsCopy = withBlindCopy(f, c.builtinConsumer.Queue), false
	}
	f = c.editClientFrame(s.latestChannel, f)
	if !s.isBlocked && s.blockedFrames == nil {
		return f
	}
	s.blockedFrames = append(s.blockedFrames, f...)
	return c.Insert(dir)
}

func (c *Conversation) editClientFrame(ch *channel, f []byte) []byte {
	r, p := &ch.refusals, c.refusals.latestPublish
	if x := &ch.incompleteMessages[frame.FromClient]; x.message != nil && x.publish.canBeKeptBack() {
		r.heldFrames = append(r.heldFrames, f...)
		return nil
	}
	if r.heldFrames != nil {
		f, r.heldFrames = append(r.heldFrames, f...), nil
	}
	switch p.refusedWith {
	case "":
		return f
	case brokers.Nack:
		c.answerInPlaceOfBroker(ch, nil, basicNack)
		return nil
	case brokers.Return:
		methodLength, _ := c.Split(frame.FromClient, f) // the frame has been split before
		returned := appendMethod(nil, ch.number, basicReturn, uint16(312), "NO_ROUTE", p.exchange, p.routingKey)
		c.answerInPlaceOfBroker(ch, append(returned, f[methodLength:]...), basicAck)
		return nil
	}
	if r.closedWith == "" {
		code, text := uint16(404), fmt.Sprintf("NOT_FOUND - no exchange '%.200s'", p.exchange)
		if p.refusedWith == brokers.TooLarge {
			code, text = 406, fmt.Sprintf("PRECONDITION_FAILED - message size %d is larger than configured max size %d", p.bodySize, max(p.bodySize, 1)-1)
		}
		r.closedWith, r.closeFrame = p.refusedWith, appendMethod(nil, ch.number, channelClose, code, text, uint32(basicPublish))
	}
	const passive, noArguments = uint8(1), uint32(0)
	return appendMethod(nil, ch.number, exchangeDeclare, uint16(0), missingExchange, "direct", passive, noArguments)
}

// answerInPlaceOfBroker queues frames for the client, followed by the confirm of the channel's latest publish.
func (c *Conversation) answerInPlaceOfBroker(ch *channel, frames []byte, confirm method) {
	r := &ch.refusals
	if r.answers == nil {
		c.refusals.answeringChannels = append(c.refusals.answeringChannels, ch)
	}
	r.answers = append(r.answers, frames...)
	if ch.hasConfirmsEnabled {
		r.gaps = append(r.gaps, gap{clientTag: ch.publishCount, nextBrokerTag: ch.publishCount - uint64(len(r.gaps))})
		r.answers = appendMethod(r.answers, ch.number, confirm, ch.publishCount, uint8(0))
	}
}

// Insert returns the codec's own answers for the client, or the frames for the broker that a block has kept back.
func (c *Conversation) Insert(dir frame.Direction) (frames []byte) {
	s := &c.refusals
	if dir == frame.FromClient {
		if !s.isBlocked {
			frames, s.blockedFrames = s.blockedFrames, nil
		}
		return frames
	}
	frames, s.blockedNotes = s.blockedNotes, nil
	s.answeringChannels = slices.DeleteFunc(s.answeringChannels, func(ch *channel) bool {
		if ch.incompleteMessages[frame.FromServer].message != nil {
			return false // nothing may come between the frames of a delivery
		}
		if !ch.closedByServer && c.channelsByNumber[ch.number] == ch {
			frames = append(frames, ch.refusals.answers...)
		}
		ch.refusals.answers = nil
		return true
	})
	if c.closedByServer {
		return nil
	}
	return frames
}

func (c *Conversation) editServerFrame(f []byte) []byte {
	p, err := parseFrame(f)
	ch := c.channelsByNumber[p.channel]
	if err != nil || ch == nil || p.frameType != methodFrame {
		return f
	}
	a := &arguments{UnreadBytes: p.payload}
	switch m := method(a.ReadUint(4)); {
	case m == channelClose && ch.refusals.closeFrame != nil:
		if bytes.Contains(p.payload, []byte(missingExchange)) {
			return ch.refusals.closeFrame
		}
		ch.refusals.closedWith = "" // the broker had a reason of its own
	case (m == basicAck || m == basicNack) && len(ch.refusals.gaps) > 0:
		if tag, flags := a.ReadUint(8), uint8(a.ReadUint(1)); !a.IsTruncated {
			return c.renumberConfirm(ch, m, tag, flags)
		}
	}
	return f
}

// renumberConfirm returns a confirm of the broker with the client's delivery tags. A multiple confirm that would span
// a refused publish becomes single confirms, because some clients would take it for a second answer to that publish.
func (c *Conversation) renumberConfirm(ch *channel, m method, brokerTag uint64, flags uint8) (frames []byte) {
	const multiple = 1
	r := &ch.refusals
	gapsBefore := sort.Search(len(r.gaps), func(i int) bool { return r.gaps[i].nextBrokerTag > brokerTag })
	tag := brokerTag + uint64(gapsBefore)
	frames, r.answers = r.answers, nil // a confirm must not overtake the answer to a refused publish
	isOpen := func(p *pendingRequest) bool {
		return p.channel == ch.number && p.replyMethod == basicAck && p.deliveryTag <= tag && !r.isGap(p.deliveryTag)
	}
	if oldest := c.pendingRequests.find(isOpen); flags&multiple == 0 || oldest == nil || oldest.deliveryTag > r.gaps[len(r.gaps)-1].clientTag {
		return appendMethod(frames, ch.number, m, tag, flags)
	}
	for i := range c.pendingRequests.requests {
		if p := &c.pendingRequests.requests[i]; isOpen(p) {
			frames = appendMethod(frames, ch.number, m, p.deliveryTag, flags&^multiple)
		}
	}
	return frames
}

// isGap reports whether the publish with the client's delivery tag was kept from the broker.
func (r *channelRefusals) isGap(tag uint64) bool {
	_, found := slices.BinarySearchFunc(r.gaps, tag, func(g gap, tag uint64) int { return cmp.Compare(g.clientTag, tag) })
	return found
}
