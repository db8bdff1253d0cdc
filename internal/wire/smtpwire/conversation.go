// Package smtpwire decodes SMTP (RFC 5321) for the proxy. It does no I/O.
//
// Two exchanges have a label: the greeting command is "connect", and the dot that ends a mail's data is "publish". The
// server takes responsibility for a mail only at that dot, so a fault at an earlier command is the same to the sender as
// one before the dot. For the same reason the data is forwarded as it comes, and only the dot is ever held.
package smtpwire

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	lineEnd, endOfData = "\r\n", ".\r\n"
	// maxFrameBytes limits a command, a reply, and a piece of a mail's data.
	maxFrameBytes = 64 << 10
	// maxPendingCommands and maxRecipients bound the memory of a connection.
	maxPendingCommands, maxRecipients = 10_000, 10_000
)

var (
	errTLS      = errors.New("smtp: the client begins with TLS, or sends a STARTTLS that was not offered")
	errChunking = errors.New("smtp: the client sends BDAT, which the server has not offered")
	errNoSMTP   = errors.New("smtp: the bytes are neither a command nor a reply")
)

// Conversation decodes one connection.
type Conversation struct {
	events frame.EventBuffer
	// pending holds the commands that wait for their replies, which come in the same order.
	pending      []command
	recipients   []string
	isChallenged bool // the client's next line answers a challenge of AUTH, and is no command
	isInData     bool
	isInLine     bool   // the data so far does not end with a line's end
	data         []byte // the first [frame.MaxRead] bytes of the mail
	refusal      string // the code with which the server is to answer the client's latest frame
}

var _ frame.Refuser = (*Conversation)(nil)

type command struct {
	verb, recipient string
	// label and exchange are set if the command is an exchange.
	label    label.Label
	exchange uint64
}

// New returns the decoder for a new connection.
func New() *Conversation {
	return &Conversation{pending: []command{{}}} // the server's greeting answers no command
}

// Split implements [frame.Conversation].
func (c *Conversation) Split(dir frame.Direction, p []byte) (n int, err error) {
	const tlsHandshake = 0x16
	p = p[:min(len(p), maxFrameBytes)]
	switch {
	case len(p) == 0:
		return 0, nil
	case dir == frame.FromServer:
		n = splitReply(p)
	case c.isInData:
		return c.splitData(p), nil
	case p[0] == tlsHandshake:
		return 0, errTLS
	default:
		n = bytes.IndexByte(p, '\n') + 1
	}
	if n == 0 && len(p) == maxFrameBytes {
		return 0, errNoSMTP
	}
	return n, nil
}

// splitReply returns the length of a reply. Each of its lines but the last has a dash after the code.
func splitReply(p []byte) (n int) {
	for line := range bytes.Lines(p) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		if n += len(line); len(line) < 4 || line[3] != '-' {
			return n
		}
	}
	return 0
}

// splitData makes the final dot a frame of its own. Any other frame ends with a line, unless the line is very long.
func (c *Conversation) splitData(p []byte) int {
	if !c.isInLine && bytes.HasPrefix(p, []byte(endOfData)) {
		return len(endOfData)
	}
	end := bytes.Index(p, []byte(lineEnd+endOfData))
	if end < 0 {
		end = bytes.LastIndex(p, []byte(lineEnd))
	}
	switch {
	case end >= 0:
		return end + len(lineEnd)
	case len(p) == maxFrameBytes:
		return len(bytes.TrimSuffix(p, []byte("\r")))
	}
	return 0
}

// Read implements [frame.Conversation].
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.events.Collect(dir, func() error {
		switch {
		case dir == frame.FromServer:
			return c.readReply(string(f))
		case len(c.pending) >= maxPendingCommands || len(c.recipients) > maxRecipients:
			return errNoSMTP
		case c.isInData:
			c.readData(f)
			return nil
		}
		return c.readCommand(string(f))
	})
}

func (c *Conversation) readCommand(line string) error {
	var next command
	if !c.isChallenged {
		verb, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		next.verb = strings.ToUpper(verb)
	}
	c.isChallenged = false
	switch next.verb {
	case "STARTTLS":
		return errTLS
	case "BDAT":
		return errChunking
	case "EHLO", "HELO":
		next.label, next.exchange = label.Connect, c.events.BeginExchange(frame.Request, string(label.Connect), nil).Exchange
	case "MAIL":
		c.recipients = nil
	case "RCPT":
		next.recipient = recipientOf(line)
		c.recipients = append(c.recipients, next.recipient)
	case "DATA": // a careless client does not wait for the reply
		c.isInData, c.isInLine, c.data = true, false, nil
	}
	c.pending = append(c.pending, next)
	return nil
}

// recipientOf returns the address in a line such as RCPT TO:<ann@example.com> NOTIFY=NEVER.
func recipientOf(line string) string {
	_, path, _ := strings.Cut(line, ":")
	address, _, _ := strings.Cut(strings.TrimSpace(path), " ")
	return strings.Trim(address, "<>")
}

func (c *Conversation) readData(f []byte) {
	if c.isInLine || string(f) != endOfData {
		c.data = append(c.data, f[:min(len(f), frame.MaxRead-len(c.data))]...)
		c.isInLine = !bytes.HasSuffix(f, []byte(lineEnd))
		return
	}
	// The sender has doubled each dot at the start of a line.
	content := bytes.ReplaceAll(bytes.TrimPrefix(c.data, []byte(".")), []byte(lineEnd+"."), []byte(lineEnd))
	request := c.events.BeginExchange(frame.Request, string(label.Publish), ParseMail(c.recipients, content))
	request.Answers = brokers.Acknowledged
	c.pending = append(c.pending, command{label: label.Publish, exchange: request.Exchange})
	c.isInData, c.data, c.recipients = false, nil, nil
}

func (c *Conversation) readReply(reply string) error {
	if len(reply) < 4 || strings.Trim(reply[:3], "0123456789") != "" {
		return errNoSMTP
	}
	if len(c.pending) == 0 { // a server may say why it closes the connection
		return nil
	}
	answered, hasFailed := c.pending[0], reply[0] >= '4'
	c.pending, c.isChallenged = c.pending[1:], strings.HasPrefix(reply, "334")
	switch at := slices.Index(c.recipients, answered.recipient); {
	case answered.verb == "DATA" && hasFailed:
		c.isInData = false
	case answered.verb == "RCPT" && hasFailed && at >= 0:
		c.recipients = slices.Delete(c.recipients, at, at+1)
	case answered.label != "":
		e := c.events.Add(frame.Event{Kind: frame.Reply, Exchange: answered.exchange, Label: string(answered.label), Rows: -1})
		if hasFailed {
			e.Error = frame.OneLine(reply[:3]+": "+strings.TrimSpace(reply[4:]), frame.MaxErrorTextBytes)
		}
	}
	return nil
}
