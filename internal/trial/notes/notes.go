// Package notes collects what a fault-free trial sees in addition to its history: sample messages, settings of the
// broker, and errors of the target. The harness uses these notes to explain why a target does not work.
package notes

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

const (
	// maxSamples is the maximum number of sample messages in each of the two lists, the published messages and the
	// stored messages.
	maxSamples = 8
	// maxSampleBytes is how much of each message body is kept.
	maxSampleBytes = 64 << 10
)

// Observations are what a fault-free trial saw in addition to its history.
type Observations struct {
	// PublishedMessages are the first messages that the target sent to the broker. StoredMessages are the first
	// messages in the broker's log.
	PublishedMessages, StoredMessages []history.RawMessage
	// Subjects are the NATS subjects that the trial's stream stores. The field is set only if the broker stores no
	// messages with other subjects.
	Subjects []string
	// Destinations are the topics, exchanges, queues and streams that the roles declared, missed or published to.
	Destinations brokerkey.Uses
	// AckWait is the longest acknowledgement timeout of the target's consumers, or 0 if no such timeout was seen.
	AckWait time.Duration
	// Errors are the target's errors after which the dry run continued.
	Errors []*target.TargetError
	// RelaysAreIdle is true if the relays have found nothing more to do for a whole delivery deadline.
	RelaysAreIdle bool
	// Refused says what the isolated instances have tried to reach in vain. The field is set when the trial has ended.
	Refused []string
	// RefusedTLSByRole holds the addresses of those attempts that began with a TLS handshake.
	RefusedTLSByRole map[faults.Role][]string
	// RefusedOfPublisher holds those of the publisher's attempts that may have been meant for a destination.
	RefusedOfPublisher []string
	// Outbox is set when a dry run has ended.
	Outbox OutboxChanges
	// MergedDatabases is set when the trial has ended, too.
	MergedDatabases []target.MergedDatabase
}

// Collector gathers [Observations]. It is safe for concurrent use. A nil Collector collects nothing.
type Collector struct {
	// IsDryRun is true if [Collector.CollectErrorInDryRun] may collect errors instead of returning them.
	IsDryRun bool

	mu           sync.Mutex
	observations Observations
	destinations brokerkey.Collector
}

func (c *Collector) withLock(do func()) {
	if c != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		do()
	}
}

// Observations returns what was collected so far.
func (c *Collector) Observations() (seen Observations) {
	c.withLock(func() {
		seen = c.observations
		seen.Destinations = c.destinations.Uses()
	})
	return seen
}

// SetSubjects notes the subjects of the trial's stream.
func (c *Collector) SetSubjects(subjects []string) {
	c.withLock(func() { c.observations.Subjects = subjects })
}

// AddAckWait notes how long the broker waits for a consumer's acknowledgement.
func (c *Collector) AddAckWait(timeout time.Duration) {
	c.withLock(func() { c.observations.AckWait = max(c.observations.AckWait, timeout) })
}

// ObserveWire notes the destinations that an observation names, and a message on its way to the broker.
func (c *Collector) ObserveWire(o wire.Observation) {
	if o.Link.Server.DestinationName() != "" { // the diagnosis is about the first destination
		return
	}
	c.withLock(func() {
		c.destinations.Observe(o)
		if m := o.Event.Message; m != nil && recorder.IsPublish(o) && len(c.observations.PublishedMessages) < maxSamples {
			c.observations.PublishedMessages = append(c.observations.PublishedMessages, history.RawMessage{
				Link: o.Link.String(), Conn: o.ConnID, Exchange: o.ExchangeID, Subject: m.Subject, Header: m.Header, Body: truncateBody(m.Data),
			})
		}
	})
}

// AddStoredMessage notes a message of the broker's log. A message that is read twice is noted once.
func (c *Collector) AddStoredMessage(m broker.Message) {
	c.withLock(func() {
		known := slices.ContainsFunc(c.observations.StoredMessages, func(s history.RawMessage) bool { return s.Position == m.Sequence })
		if !known && len(c.observations.StoredMessages) < maxSamples {
			c.observations.StoredMessages = append(c.observations.StoredMessages, history.RawMessage{Position: m.Sequence, Subject: m.Topic, Header: m.Header, Body: truncateBody(m.Data)})
		}
	})
}

func truncateBody(data []byte) []byte { return bytes.Clone(data[:min(len(data), maxSampleBytes)]) }

// CollectErrorInDryRun lets a dry run continue after an error of a consumer, of the manifest's `pending` query or of its
// `applied` query. For such an error the method returns nil, and saves the first error of each stage and instance.
// Every other error is returned unchanged. Outside a dry run, all errors are returned unchanged.
func (c *Collector) CollectErrorInDryRun(err error) error {
	e, ok := errors.AsType[*target.TargetError](err)
	if c == nil || !c.IsDryRun || !ok || e.Stage != target.StagePending && e.Stage != target.StageApplied && faults.Role(e.Role()) != faults.Consumer {
		return err
	}
	c.withLock(func() {
		if !slices.ContainsFunc(c.observations.Errors, func(known *target.TargetError) bool { return known.Stage == e.Stage && known.Instance == e.Instance }) {
			c.observations.Errors = append(c.observations.Errors, e)
		}
	})
	return nil
}
