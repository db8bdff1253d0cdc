package sqswire

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
)

// refusalHeader is the HTTP header with which the codec tells the harness's gateway to refuse a request, or some of
// its entries. The gateway stands between every proxy and the emulator, and keeps the log of sent messages. So the
// error and the log have one source.
const refusalHeader = "Outboxtest-Refuse"

var _ frame.Refuser = (*Conversation)(nil)

// Refusals maps the id of a batch entry to its refusal. The empty id stands for the whole request.
type Refusals map[string]faults.Refusal

// RefusalsIn returns the refusals that the codec has added to the header of a request.
func RefusalsIn(h http.Header) Refusals {
	values, _ := url.ParseQuery(h.Get(refusalHeader)) // the codec writes no malformed value
	refusals := Refusals{}
	for id := range values {
		refusals[id] = faults.Refusal(values.Get(id))
	}
	return refusals
}

// of returns the refusal that makes an entry fail, or "" if there is none.
func (r Refusals) of(id string) faults.Refusal {
	if whole := r[""]; whole != "" {
		return whole
	}
	return r[id]
}

// Refuse makes a message of the latest request fail.
func (c *Conversation) Refuse(request frame.Event, r frame.Refusal) error {
	with := faults.Refusal(r.With)
	if err := brokers.Of(brokers.SQS).CheckRefusable(with, request.Answers); err != nil {
		return err
	}
	p := &c.pendingRequests[len(c.pendingRequests)-1]
	if p.refusals == nil {
		p.refusals = Refusals{}
	}
	c.latestRefusals = p.refusals
	if with == brokers.Throttling || request.Answers&brokers.AsBatchEntry == 0 {
		p.refusals[""] = with
		return nil
	}
	at := int(request.Exchange - p.firstExchangeID)
	p.refusals[p.batchEntryIDs[at]] = with
	if with != brokers.BatchEntry || !strings.HasSuffix(p.queueName, ".fifo") {
		return nil
	}
	// The later messages of the group fail too. Otherwise they would overtake this one through no fault of the client.
	for i := at + 1; i < len(p.batchEntryIDs); i++ {
		if p.messageGroups[i] == p.messageGroups[at] {
			p.refusals[p.batchEntryIDs[i]] = with
		}
	}
	return nil
}

// Edit adds the header for the gateway to a request that has refused messages. It keeps back a chunked request
// until its end, because only then are its messages known.
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	if dir == frame.FromServer {
		return f
	}
	if f = c.reader.JoinRequest(f); c.latestRefusals == nil {
		return f
	}
	values := url.Values{}
	for id, with := range c.latestRefusals {
		values.Set(id, string(with))
	}
	c.latestRefusals = nil
	return http1.WithHeader(f, refusalHeader, values.Encode())
}

// OwesPrompt implements [frame.Prompter].
func (c *Conversation) OwesPrompt() bool { return c.reader.OwesContinue() }

// Insert implements [frame.Inserter].
func (c *Conversation) Insert(dir frame.Direction) []byte { return c.reader.TakeContinue(dir) }
