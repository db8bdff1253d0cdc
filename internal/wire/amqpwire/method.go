package amqpwire

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// method holds the class id and the method id at the start of a method frame.
type method uint32

// The codec has special handling for these methods.
const (
	connectionStartOk   method = 10<<16 | 11
	connectionTuneOk    method = 10<<16 | 31
	connectionOpenOk    method = 10<<16 | 41
	connectionClose     method = 10<<16 | 50
	connectionCloseOk   method = 10<<16 | 51
	connectionBlocked   method = 10<<16 | 60
	connectionUnblocked method = 10<<16 | 61
	channelClose        method = 20<<16 | 40
	channelCloseOk      method = 20<<16 | 41
	exchangeDeclare     method = 40<<16 | 10
	queueDeclare        method = 50<<16 | 10
	basicPublish        method = 60<<16 | 40
	basicReturn         method = 60<<16 | 50
	basicDeliver        method = 60<<16 | 60
	basicGet            method = 60<<16 | 70
	basicGetOk          method = 60<<16 | 71
	basicGetEmpty       method = 60<<16 | 72
	basicAck            method = 60<<16 | 80
	basicReject         method = 60<<16 | 90
	basicRecoverAsync   method = 60<<16 | 100
	basicNack           method = 60<<16 | 120
	confirmSelect       method = 85<<16 | 10
	txSelect            method = 90<<16 | 10
	txCommit            method = 90<<16 | 20
	txRollback          method = 90<<16 | 30
)

// methodSpec describes an AMQP method that the client sends and the server answers.
type methodSpec struct {
	label       string
	replyMethod method
	// noWaitMask is the mask of the method's no-wait flag, or 0 if the method has no such flag. The fields
	// bytesBeforeFlags and stringsBeforeFlags give the flag's location in the arguments.
	noWaitMask         byte
	bytesBeforeFlags   uint64
	stringsBeforeFlags int
}

// specOfMethod returns the label of m and the method that answers m. The label is empty if the server does not answer m,
// or if m is only one step of a longer request such as the handshake.
func specOfMethod(m method) methodSpec {
	const ticket = 2 // the length of the unused field "access ticket", which is left over from AMQP 0-8
	ok := m + 1
	switch m {
	case connectionClose:
		return methodSpec{label: "connection.close", replyMethod: ok}
	case 10<<16 | 70:
		return methodSpec{label: "connection.update-secret", replyMethod: ok}
	case 20<<16 | 10:
		return methodSpec{label: "channel.open", replyMethod: ok}
	case channelClose:
		return methodSpec{label: "channel.close", replyMethod: ok}
	case 30<<16 | 10:
		return methodSpec{label: "access.request", replyMethod: ok}
	case exchangeDeclare:
		return methodSpec{"exchange.declare", ok, 1 << 4, ticket, 2}
	case 40<<16 | 20:
		return methodSpec{"exchange.delete", ok, 1 << 1, ticket, 1}
	case 40<<16 | 30:
		return methodSpec{"exchange.bind", ok, 1, ticket, 3}
	case 40<<16 | 40:
		return methodSpec{"exchange.unbind", 40<<16 | 51, 1, ticket, 3}
	case queueDeclare:
		return methodSpec{"queue.declare", ok, 1 << 4, ticket, 1}
	case 50<<16 | 20:
		return methodSpec{"queue.bind", ok, 1, ticket, 3}
	case 50<<16 | 30:
		return methodSpec{"queue.purge", ok, 1, ticket, 1}
	case 50<<16 | 40:
		return methodSpec{"queue.delete", ok, 1 << 2, ticket, 1}
	case 50<<16 | 50:
		return methodSpec{label: "queue.unbind", replyMethod: ok}
	case 60<<16 | 10:
		return methodSpec{label: "basic.qos", replyMethod: ok}
	case 60<<16 | 20:
		return methodSpec{"basic.consume", ok, 1 << 3, ticket, 2}
	case 60<<16 | 30:
		return methodSpec{"basic.cancel", ok, 1, 0, 1}
	case basicGet:
		return methodSpec{label: "get", replyMethod: ok}
	case 60<<16 | 110:
		return methodSpec{label: "basic.recover", replyMethod: ok}
	case confirmSelect:
		return methodSpec{"confirm.select", ok, 1, 0, 0}
	case txSelect:
		return methodSpec{label: "tx.select", replyMethod: ok}
	case txCommit:
		return methodSpec{label: "tx.commit", replyMethod: ok}
	case txRollback:
		return methodSpec{label: "tx.rollback", replyMethod: ok}
	}
	return methodSpec{}
}

// hasNoWaitFlag reports whether the client has set the no-wait flag, which tells the server not to answer.
func (c methodSpec) hasNoWaitFlag(a *arguments) bool {
	if c.noWaitMask == 0 {
		return false
	}
	a.ReadBytes(c.bytesBeforeFlags)
	for range c.stringsBeforeFlags {
		a.ReadShortString()
	}
	return byte(a.ReadUint(1))&c.noWaitMask != 0
}

// arguments are the fields of a frame's payload.
type arguments = frame.FieldReader

// readReplyCodeAndText reads a reply-code and a reply-text, and formats them like "404: NOT_FOUND - no queue 'x'".
func readReplyCodeAndText(a *arguments) string {
	code := a.ReadUint(2)
	return fmt.Sprintf("%d: %s", code, frame.OneLine(a.ReadShortString(), frame.MaxErrorTextBytes))
}
