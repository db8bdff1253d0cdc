// Package httpwire decodes the requests with which a target delivers its events to an HTTP endpoint. The package does
// no I/O. [New] returns a [frame.Refuser].
//
// A request that can carry an event has the label "publish". Its [frame.Message] has the URL's path as its Subject and
// the query as its Key. Only a status of 2xx acknowledges it. Any other request gets "api" and its method, such as
// "api get". A request that is longer than [frame.MaxRead] has no message.
package httpwire

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
)

// RefusalHeader is the header with which the codec tells the harness's endpoint to refuse a request. The endpoint
// also keeps the log, so the answer and the log have one source.
const RefusalHeader = "Outboxtest-Refuse"

// maxMethodBytes is a limit that the name of every registered method fits in.
const maxMethodBytes = 20

// Conversation decodes the traffic of one connection.
type Conversation struct {
	paths           []string
	reader          http1.Reader
	events          frame.EventBuffer
	pendingRequests []frame.Event
	latestRefusal   faults.Refusal // the refusal of the latest request, until it is edited
}

var _ frame.Refuser = (*Conversation)(nil)

// New returns a decoder for a new connection. For the paths, see [IsPublish].
func New(paths []string) *Conversation { return &Conversation{paths: paths} }

// IsPublish reports whether a request can carry an event. It must have a body or a method that changes state. If there
// are patterns of paths, its path must also match one of them.
func IsPublish(r *http.Request, paths []string) bool {
	return isWrite(r) && (len(paths) == 0 || brokers.MatchesName(paths, PathOf(r)))
}

func isWrite(r *http.Request) bool {
	return r.ContentLength != 0 || !slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace}, r.Method)
}

// PathOf returns the path of a request's URL, which is the topic of its message.
func PathOf(r *http.Request) string { return "/" + strings.TrimPrefix(r.URL.Path, "/") }

// Split implements [frame.Conversation].
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	n, err := c.reader.Split(dir, p)
	return n, withProtocol(err)
}

// Read implements [frame.Conversation].
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.events.Collect(dir, func() error {
		m, err := c.reader.Read(dir, f)
		switch {
		case m != nil && dir == frame.FromClient:
			c.readRequest(m)
		case m != nil:
			c.readResponse(m.Status)
		case dir == frame.FromServer && len(c.pendingRequests) > 0:
			c.events.Add(frame.Event{Kind: frame.Part, Exchange: c.pendingRequests[0].Exchange})
		}
		return withProtocol(err)
	})
}

func withProtocol(err error) error {
	if err != nil {
		return fmt.Errorf("http: %w", err)
	}
	return nil
}

func (c *Conversation) readRequest(m *http1.Message) {
	r := m.Request
	e := c.events.BeginExchange(frame.Request, "api "+frame.OneLine(strings.ToLower(r.Method), maxMethodBytes), nil)
	switch {
	case IsPublish(r, c.paths):
		e.Label, e.Answers = string(label.Publish), brokers.Acknowledged
		if !m.IsTruncated {
			e.Message = &frame.Message{Subject: PathOf(r), Key: r.URL.RawQuery, Header: r.Header, Data: bytes.Clone(m.Body)}
			e.Message.IsIdempotent = r.Method == http.MethodPut || r.Method == http.MethodDelete
		}
	case isWrite(r): // if no event arrives, the doctor names this path
		e.Destinations = []frame.Destination{{Name: PathOf(r), Use: frame.Published}}
	}
	if e.Exchange == 1 {
		e.Client = m.Library()
	}
	c.pendingRequests = append(c.pendingRequests, frame.Event{Exchange: e.Exchange, Label: e.Label})
}

func (c *Conversation) readResponse(status int) {
	reply := c.pendingRequests[0]
	c.pendingRequests = slices.Delete(c.pendingRequests, 0, 1)
	if status >= http.StatusMultipleChoices {
		reply.Error = fmt.Sprintf("%d: %s", status, http.StatusText(status))
	}
	reply.Kind, reply.Rows, reply.ChangedRows = frame.Reply, -1, label.KindOf(reply.Label) == label.KindPublish && reply.Error == ""
	c.events.Add(reply)
}

// Refuse implements [frame.Refuser].
func (c *Conversation) Refuse(request frame.Event, r frame.Refusal) error {
	err := brokers.Of(brokers.HTTP).CheckRefusable(faults.Refusal(r.With), request.Answers)
	if err == nil {
		c.latestRefusal = faults.Refusal(r.With)
	}
	return err
}

// Edit adds [RefusalHeader] to a refused request.
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	if dir == frame.FromServer {
		return f
	}
	if f = c.reader.JoinRequest(f); c.latestRefusal != "" {
		f, c.latestRefusal = http1.WithHeader(f, RefusalHeader, string(c.latestRefusal)), ""
	}
	return f
}

// OwesPrompt implements [frame.Prompter].
func (c *Conversation) OwesPrompt() bool { return c.reader.OwesContinue() }

// Insert implements [frame.Inserter].
func (c *Conversation) Insert(dir frame.Direction) []byte { return c.reader.TakeContinue(dir) }
