package rediswire

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Conversation decodes the traffic of one connection.
type Conversation struct {
	interpreter Interpreter
	events      frame.EventBuffer
	unanswered  []*request
	database    int
	// transaction holds the commands since MULTI. It is nil outside a transaction.
	transaction []Command
	// substitute is what the server gets for the client's latest frame, or nil.
	substitute []byte
	// hasUsedChannels stays true, because confirmations may follow the end of the last subscription.
	hasUsedChannels, isSubscribed bool
}

var _ frame.Refuser = (*Conversation)(nil)

// request is a command that waits for its reply.
type request struct {
	command Command
	// Each action is an exchange, numbered from firstExchange on.
	Intent
	firstExchange uint64
	// confirmationCount is how many channels the server has confirmed.
	confirmationCount int
	refusedWith       faults.Refusal
}

// New returns a decoder for a new connection.
func New(i Interpreter) *Conversation { return &Conversation{interpreter: i} }

// Split implements [frame.Conversation].
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	_, n, err := parse(dir, p)
	switch {
	case errors.Is(err, errIncomplete):
		return 0, nil
	case err != nil:
		return 0, err
	}
	return n, nil
}

// Read implements [frame.Conversation].
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.events.Collect(dir, func() error {
		v, _, err := parse(dir, f)
		switch {
		case err != nil:
			return err
		case dir == frame.FromServer:
			c.readFromServer(v)
		case len(v.Items) > 0: // the server ignores an empty command
			return c.readCommand(v.Texts())
		}
		return nil
	})
}

func (c *Conversation) readCommand(command Command) error {
	if command.endsDialogue() {
		return fmt.Errorf("redis: replies cannot be matched with commands after this use of %s", strings.ToUpper(command.Name()))
	}
	r := &request{command: command}
	c.unanswered = append(c.unanswered, r)
	switch name := command.Name(); {
	case name == "multi" && c.transaction == nil:
		c.transaction = []Command{}
	case name == "exec":
		c.begin(r, c.transaction)
		c.transaction = nil
	case name == "discard":
		c.transaction = nil
	case name == "reset":
		c.transaction, c.database = nil, 0
	case c.transaction != nil:
		c.transaction = append(c.transaction, command)
	case changesSubscriptions(name):
		if c.hasUsedChannels = true; !strings.Contains(name, "unsub") {
			c.events.BeginExchange(frame.OneWay, string(label.Pull), nil)
		}
	default:
		c.begin(r, []Command{command})
		c.readSetting(command)
	}
	return nil
}

// begin adds the exchanges of a request that makes the server run the commands.
func (c *Conversation) begin(r *request, commands []Command) {
	const maxNameBytes = 32
	r.Intent, r.firstExchange = c.interpreter.Intent(c.database, commands), c.events.LastExchangeID+1
	_, mayBlock := r.command.blockingTime()
	switch {
	case len(r.Actions) > 0:
		for _, a := range r.Actions {
			c.events.BeginExchange(frame.Request, string(a.Label), a.Message).Answers = a.Answers
		}
	case mayBlock || len(r.Sources) > 0:
		c.events.BeginExchange(frame.OneWay, string(label.Pull), nil)
	default:
		name := "api " + frame.OneLine(r.command.Name(), maxNameBytes)
		r.Actions = []Action{{Label: label.Of(name)}}
		// The moment at which a group is created decides which messages it gets.
		c.events.BeginExchange(frame.Request, name, nil).Idle = r.command.Name() != "xgroup"
	}
	c.events.AddDestinations(r.Unread)
}

// readSetting notes what a command says about its connection.
func (c *Conversation) readSetting(command Command) {
	if login := command.withDefaultUser(); login != nil {
		c.substitute = login.Encode()
	}
	switch command.Name() {
	case "select":
		c.database, _ = strconv.Atoi(command.Arg(1))
	case "client":
		c.events.Events[0].Client = frame.OneLine(command.After("lib-name").Arg(0), frame.MaxClientNameBytes)
	}
}

// Pace implements [frame.Pacer]. A client gives a blocking command only a little more time than it has given the server.
func (c *Conversation) Pace() frame.Pace {
	const shortestClientTimeout = time.Second
	if len(c.unanswered) > 0 && !c.unanswered[0].command.isPollOfCelery() {
		if limit, _ := c.unanswered[0].command.blockingTime(); limit > 0 {
			return frame.Pace{MaxQuiet: max(limit, shortestClientTimeout)}
		}
	}
	return frame.Pace{}
}

// isPollOfCelery goes by the mark with which Celery names the priorities of a queue. Its worker asks for only a second, and then waits
// for the socket without any timeout. With steps of a second, each long wait would need thousands of them.
func (c Command) isPollOfCelery() bool {
	const priorityMark = "\x06\x16"
	return c.Name() == "brpop" && len(c) > 2 && strings.Contains(c.Arg(len(c)-2), priorityMark)
}
