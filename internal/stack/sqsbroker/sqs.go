// Package sqsbroker gives a job Amazon SQS with standard and FIFO queues: an emulator
// on the Java of this machine, or one given by URL; the queues of each trial; and the
// ledger of what was sent to them, which SQS itself does not keep.
//
// The emulator is ElasticMQ, which many use in their tests already: it is maintained,
// speaks the JSON protocol of today's clients and the older query protocol, fails the
// entries of a batch one by one, and knows visibility timeouts, message attributes, and
// the groups and deduplication ids of FIFO queues. The other candidate, goaws, could run
// in our own binary. It accepts every entry of a batch, looks for messages ten times a
// second while a client waits, and its releases before 0.5 do not know the JSON protocol.
//
// All clients go through a door: an HTTP server in this process, whose address is the
// broker's. It has two purposes.
//
// The ledger. Reading a queue takes its messages away, so the door notes each message
// that the emulator has accepted before the client learns of it. That is complete: the
// emulator's own port is told to nobody, and who finds it all the same is among the
// strangers. It is in the emulator's order: one send passes at a time. And it owes
// nothing to the codec of the wire: the door reads both protocols in its own way.
//
// The crash. SQS is a service. Nobody sees its servers die; in an outage nothing answers,
// and afterwards it has every message, visibility timeout and deduplication id that it
// had. An emulator that is killed forgets some or all of them, and would have targets
// accused of what SQS does not do. So a crash breaks every connection at the door and
// refuses new ones, and the emulator lives on. A send that was under way has been
// accepted or was never delivered, and the ledger says which.
//
// The files: install.go (the emulator's archives, fetched once a user, and what
// makes it start sooner), child.go (its process), door.go, call.go, answer.go and edit.go (what
// passes it), client.go (our own questions), stream.go and ledger.go (the queues of a trial
// and what was sent to them), service.go (where the door answers as SQS does and the emulator
// does not) with ahead.go (queues that clients make, too), refuse.go (batches of which a part
// fails), receipts.go (deleting twice) and scope.go (repeats within a message group),
// consumers.go (what the queues still hold), drop.go.
package sqsbroker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqswire"
)

// SQS is the job's broker.
type SQS struct {
	broker.Base
	client *client
	door   *door

	mu      sync.Mutex
	streams []*Stream // that are there
	ahead   map[string]*ahead
}

// Start starts the emulator, or connects to a server given, and opens the door to it.
// The context bounds the start only; the caller closes what is returned. The first start
// of a user fetches the emulator's archives with mvn. The error is a
// [*server.MissingError] where this machine lacks what it takes.
//
// A URL is sqs://host:port or http://host:port, of an emulator that takes any
// credentials. Clients reach it through the door, too.
func Start(ctx context.Context, o server.Options) (*SQS, error) {
	s := &SQS{Base: broker.NewBase(brokers.SQS, o), ahead: map[string]*ahead{}}
	var to string
	var emulator *child
	if o.URL == "" {
		in, err := javaServer().Install(ctx, o)
		if err != nil {
			return nil, err
		}
		if emulator, err = startChild(ctx, in, o); err != nil {
			return nil, err
		}
		to, s.ServerVersion = emulator.addr, in.Version
	} else {
		u, err := url.Parse(o.URL)
		if err != nil || u.Hostname() == "" || u.User != nil {
			return nil, fmt.Errorf("read the broker's URL %s: write it as sqs://host:port", server.RedactURL(o.URL))
		}
		to = s.HostPort(u)
	}
	s.client = newClient(to)
	s.door = newDoor(s.client, s.observe, s.yield)
	if emulator != nil {
		s.Started = managedService{emulator, s.door}
	}
	if _, err := s.client.queues(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("ask the broker at %s for its queues: %w", to, err), s.Close())
	}
	if err := s.door.open(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.ServerAddr = s.door.addr
	return s, nil
}

// observe hands what has passed the door to the streams that it belongs to.
func (s *SQS) observe(c *call, a *answer, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, stream := range s.streams {
		if stream.takes(c.queue()) {
			stream.ledger.observe(c, a, err)
		}
	}
}

// enlist adds a stream, with the queues that were made for it.
func (s *SQS) enlist(stream *Stream, made map[string]*ahead) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.ahead, made)
	s.streams = append(s.streams, stream)
	s.door.forget(stream.Fits) // queues of these names that were there before
	for name := range made {
		s.door.scopes.set(name, stream.scope)
	}
}

func (s *SQS) enlisted(stream *Stream) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.streams, stream)
}

func (s *SQS) dismiss(stream *Stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams = slices.DeleteFunc(s.streams, func(other *Stream) bool { return other == stream })
	s.door.forget(stream.takes)
	maps.DeleteFunc(s.ahead, func(name string, _ *ahead) bool { return stream.Fits(name) })
}

// Codec implements [broker.Broker].
func (s *SQS) Codec() func() frame.Conversation {
	return func() frame.Conversation { return sqswire.New() }
}

// URL is the endpoint to give to a client: http://host:port.
func (s *SQS) URL() string { return endpoint(s.door.addr) }

func endpoint(addr string) string { return "http://" + addr }

// Strangers implements [broker.Broker]. It looks at the gateway's port and at the emulator's.
func (s *SQS) Strangers(ctx context.Context, carried []uint64) ([]string, error) {
	atGateway, err := s.Base.Strangers(ctx, carried)
	if err != nil {
		return nil, err
	}
	atEmulator, err := server.Strangers(s.client.to)
	return append(atGateway, atEmulator...), err
}

// Close ends an own emulator, and with it what it holds.
func (s *SQS) Close() error {
	err := s.door.close()
	s.client.close()
	return errors.Join(err, s.End())
}
