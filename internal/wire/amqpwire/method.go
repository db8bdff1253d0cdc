package amqpwire

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// method holds the class id and the method id at the start of a method frame.
type method uint32

// The codec has special handling for these methods.
const (
	connectionTuneOk  method = 10<<16 | 31
	connectionOpenOk  method = 10<<16 | 41
	connectionClose   method = 10<<16 | 50
	connectionCloseOk method = 10<<16 | 51
	channelClose      method = 20<<16 | 40
	channelCloseOk    method = 20<<16 | 41
	basicPublish      method = 60<<16 | 40
	basicReturn       method = 60<<16 | 50
	basicDeliver      method = 60<<16 | 60
	basicGet          method = 60<<16 | 70
	basicGetOk        method = 60<<16 | 71
	basicGetEmpty     method = 60<<16 | 72
	basicAck          method = 60<<16 | 80
	basicReject       method = 60<<16 | 90
	basicRecoverAsync method = 60<<16 | 100
	basicNack         method = 60<<16 | 120
	confirmSelect     method = 85<<16 | 10
	txSelect          method = 90<<16 | 10
	txCommit          method = 90<<16 | 20
	txRollback        method = 90<<16 | 30
)

// Commit is the label of the request that commits an AMQP transaction.
const Commit = "tx.commit"

// call describes an AMQP method that the client sends and the server answers.
type call struct {
	label string
	reply method
	// noWait is the mask of the method's no-wait flag, or 0 if the method has no such flag. The fields
	// bytesBeforeFlags and stringsBeforeFlags give the flag's location in the arguments.
	noWait byte
	octets uint64
	names  int
}

// callOf returns the label of m and the method that answers m. The label is empty if the server does not answer m,
// or if m is only one step of a longer request such as the handshake.
func callOf(m method) call {
	const ticket = 2 // the length of the unused access ticket, which remains from version 0-8
	ok := m + 1
	switch m {
	case connectionClose:
		return call{label: "connection.close", reply: ok}
	case 10<<16 | 70:
		return call{label: "connection.update-secret", reply: ok}
	case 20<<16 | 10:
		return call{label: "channel.open", reply: ok}
	case channelClose:
		return call{label: "channel.close", reply: ok}
	case 30<<16 | 10:
		return call{label: "access.request", reply: ok}
	case 40<<16 | 10:
		return call{"exchange.declare", ok, 1 << 4, ticket, 2}
	case 40<<16 | 20:
		return call{"exchange.delete", ok, 1 << 1, ticket, 1}
	case 40<<16 | 30:
		return call{"exchange.bind", ok, 1, ticket, 3}
	case 40<<16 | 40:
		return call{"exchange.unbind", 40<<16 | 51, 1, ticket, 3}
	case 50<<16 | 10:
		return call{"queue.declare", ok, 1 << 4, ticket, 1}
	case 50<<16 | 20:
		return call{"queue.bind", ok, 1, ticket, 3}
	case 50<<16 | 30:
		return call{"queue.purge", ok, 1, ticket, 1}
	case 50<<16 | 40:
		return call{"queue.delete", ok, 1 << 2, ticket, 1}
	case 50<<16 | 50:
		return call{label: "queue.unbind", reply: ok}
	case 60<<16 | 10:
		return call{label: "basic.qos", reply: ok}
	case 60<<16 | 20:
		return call{"basic.consume", ok, 1 << 3, ticket, 2}
	case 60<<16 | 30:
		return call{"basic.cancel", ok, 1, 0, 1}
	case basicGet:
		return call{label: "get", reply: ok}
	case 60<<16 | 110:
		return call{label: "basic.recover", reply: ok}
	case confirmSelect:
		return call{"confirm.select", ok, 1, 0, 0}
	case txSelect:
		return call{label: "tx.select", reply: ok}
	case txCommit:
		return call{label: Commit, reply: ok}
	case txRollback:
		return call{label: "tx.rollback", reply: ok}
	}
	return call{}
}

// wantsNoAnswer reports whether the client has asked for no answer.
func (c call) wantsNoAnswer(a *arguments) bool {
	if c.noWait == 0 {
		return false
	}
	a.Take(c.octets)
	for range c.names {
		a.ShortString()
	}
	return byte(a.Number(1))&c.noWait != 0
}

// arguments are the fields of a frame's payload.
type arguments = frame.Fields

// readReason reads a reply-code and a reply-text, and formats them like "404: NOT_FOUND - no queue 'x'".
func readReason(a *arguments) string {
	code := a.Number(2)
	return fmt.Sprintf("%d: %s", code, frame.OneLine(a.ShortString(), frame.MaxText))
}
