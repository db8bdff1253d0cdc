package amqpwire

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

var _ frame.Feeder = (*Conversation)(nil)

// declaredBy returns the exchange or the queue that a method creates. A passive declaration creates nothing.
func declaredBy(m method, a arguments) []frame.Destination {
	const passive, durable, autoDelete = 1, 2, 4
	if m != exchangeDeclare && m != queueDeclare {
		return nil
	}
	a.ReadBytes(2)
	d := frame.Destination{Kind: frame.Queue, Name: a.ReadShortString(), Use: frame.Declared}
	if m == exchangeDeclare {
		d.Kind, d.Type = frame.Exchange, a.ReadShortString()
	}
	flags := a.ReadUint(1)
	if m == exchangeDeclare {
		d.IsDurable, d.IsAutoDeleted, d.HasArguments = flags&durable != 0, flags&autoDelete != 0, a.ReadUint(4) > 0
	}
	if flags&passive != 0 || d.Name == "" || a.IsTruncated {
		return nil
	}
	return []frame.Destination{d}
}

var refusedDestinationPattern = regexp.MustCompile(`^(404: NOT_FOUND - no|406: PRECONDITION_FAILED - inequivalent arg '[^']*' for) (exchange|queue) '(.+?)' in vhost`)

// refusedIn returns the exchange or the queue that is the broker's reason for closing a channel. The reason is the
// only source, because a publish without confirms and a request with no-wait get no reply.
func refusedIn(closeText string) []frame.Destination {
	found := refusedDestinationPattern.FindStringSubmatch(closeText)
	if found == nil {
		return nil
	}
	use := frame.Conflicted
	if found[1][:3] == "404" {
		use = frame.Missed
	}
	return []frame.Destination{{Kind: frame.DestinationKind(found[2]), Name: found[3], Use: use}}
}

// Feed makes the codec address each message for the default exchange also to the built-in consumer's queue. No queue
// can be bound to that exchange, and a consumer that read the client's queue would compete with the queue's own.
func (c *Conversation) Feed(consumer frame.BuiltinConsumer) { c.builtinConsumer = consumer }

// needsBlindCopy reports whether only a BCC header can bring a message to the built-in consumer.
func (x *incompleteMessage) needsBlindCopy(consumer frame.BuiltinConsumer) bool {
	return consumer.Reads != nil && x.method == basicPublish && x.publish.exchange == "" && consumer.Reads(x.publish.routingKey)
}

// withBlindCopy returns a content header frame whose BCC header also names the queue. RabbitMQ routes the message to
// all its queues in one step, and removes that header. A malformed frame is returned as it is.
func withBlindCopy(f []byte, queue string) []byte {
	const flagsAt, contentType, contentEncoding, headers = 12, 1 << 15, 1 << 14, 1 << 13
	p, err := parseFrame(f)
	if err != nil || len(p.payload) != p.payloadSize {
		return f
	}
	a := arguments{UnreadBytes: p.payload}
	a.ReadBytes(flagsAt)
	flags := a.ReadUint(2)
	for _, flag := range []uint64{contentType, contentEncoding} {
		if flags&flag != 0 {
			a.ReadShortString()
		}
	}
	payload := bytes.Clone(p.payload[:len(p.payload)-len(a.UnreadBytes)])
	var table []byte
	if flags&headers != 0 {
		table = a.ReadLongBytes()
	}
	others, keys, ok := cutBlindCopyKeys(table)
	if a.IsTruncated || !ok {
		return f
	}
	binary.BigEndian.PutUint16(payload[flagsAt:], uint16(flags|headers))
	keys = appendLongBytes(append(keys, 'S'), []byte(queue))
	payload = append(appendLongBytes(payload, appendLongBytes(append(others, "\x03BCCA"...), keys)), a.UnreadBytes...)
	return append(appendLongBytes(bytes.Clone(f[:3]), payload), frameEnd)
}

// cutBlindCopyKeys splits a table of headers into the elements of its BCC array and all other fields.
func cutBlindCopyKeys(table []byte) (others, keys []byte, ok bool) {
	a := arguments{UnreadBytes: table}
	for len(a.UnreadBytes) > 0 {
		field := a.UnreadBytes
		switch name, kind := a.ReadShortString(), byte(a.ReadUint(1)); {
		case name == "BCC" && kind == 'A':
			keys = slices.Clone(a.ReadLongBytes())
			continue
		case kind == 'A', kind == 'F':
			a.ReadLongBytes()
		default:
			readScalarAsText(kind, &a)
		}
		others = append(others, field[:len(field)-len(a.UnreadBytes)]...)
	}
	return others, keys, !a.IsTruncated
}

func appendLongBytes(b, content []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(content))), content...)
}
