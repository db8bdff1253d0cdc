package rediswire

import (
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// oversizedCommand announces a terabyte. The server itself refuses it, and closes the connection.
const oversizedCommand = "*1\r\n$1099511627776\r\n"

// errorText returns what the server says in the state of the refusal, or "" if the real server answers.
func errorText(with faults.Refusal) string {
	switch with {
	case brokers.RedisOutOfMemory:
		return "OOM command not allowed when used memory > 'maxmemory'."
	case brokers.RedisReadOnly:
		return "READONLY You can't write against a read only replica."
	case brokers.RedisLoading:
		return "LOADING Redis is loading the dataset in memory"
	}
	return ""
}

// Refuse implements [frame.Refuser]. The whole command, script or transaction fails. The server gets a command without
// any effect in its place, so that the error keeps its turn among the replies.
func (c *Conversation) Refuse(e frame.Event, refusal frame.Refusal) error {
	with := faults.Refusal(refusal.With)
	if err := brokers.Of(brokers.Redis).CheckRefusable(with, e.Answers); err != nil {
		return err
	}
	if len(c.unanswered) == 0 {
		return errors.New("the server has already answered")
	}
	r := c.unanswered[len(c.unanswered)-1]
	switch {
	case r.refusedWith != "" && r.refusedWith != with:
		return fmt.Errorf("its command was already refused with %s", r.refusedWith)
	case with == brokers.TooLarge:
		c.substitute = []byte(oversizedCommand)
	case r.command.Name() == "exec":
		c.substitute = Command{"DISCARD"}.Encode()
	default:
		c.substitute = Command{"PING"}.Encode()
	}
	r.refusedWith = with
	return nil
}

// Edit implements [frame.Refuser].
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	if dir == frame.FromClient {
		if c.substitute != nil {
			f, c.substitute = c.substitute, nil
		}
		return f
	}
	if v, _, err := parse(dir, f); err != nil || !c.isReply(v) {
		return f
	}
	r := c.unanswered[0]
	switch text := errorText(r.refusedWith); {
	case text == "":
		return f
	case r.command.Name() == "exec":
		return []byte("-EXECABORT Transaction discarded because of: " + text + "\r\n")
	default:
		return []byte("-" + text + "\r\n")
	}
}
