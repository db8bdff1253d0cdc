// Package sqsbroker gives a job an emulator of Amazon SQS with standard and FIFO queues. It creates the queues of
// each trial and keeps a log of the messages sent to them, called the ledger. SQS itself keeps no such log.
//
// The managed emulator is ElasticMQ, which runs on this machine's Java. Many teams already use ElasticMQ in tests.
// It is maintained, and speaks both the JSON protocol and the older query protocol. It fails batch entries
// individually, and supports visibility timeouts, message attributes, message groups and deduplication ids.
// Another emulator, goaws, could run inside the harness's binary. But goaws accepts every batch entry, polls for
// messages ten times a second during a long poll, and lacks the JSON protocol before version 0.5.
//
// All clients reach the emulator through a gateway, which is an HTTP server in this process. Clients get the
// gateway's address as the broker's address. The gateway has two purposes.
//
// First, the gateway records the ledger. The harness cannot read the queues instead, because that would take
// messages away from the consumers. The gateway records each accepted message before the client gets the response.
// No message can be missed, because clients are not told the emulator's own port. A client that connects to that
// port anyway is reported as an unproxied connection. The ledger has the same order as the emulator, because the
// gateway forwards one send at a time. The gateway has its own parsers for both protocols, so the ledger does not
// depend on the proxies' decoder.
//
// Second, the gateway simulates a crash. SQS is a hosted service, so after an outage it still has every message,
// visibility timeout and deduplication id. A killed emulator would lose some or all of this state, and targets
// would fail for something that SQS does not do. So the emulator keeps running, while the gateway breaks every
// connection and refuses new ones. A send that was in progress is either accepted and in the ledger, or was never
// forwarded.
package sqsbroker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqswire"
)

// SQS is the job's broker.
type SQS struct {
	broker.Base
	client  *client
	gateway *gateway

	mu                    sync.Mutex
	streams               []*Stream // the streams that exist now
	precreatedQueueByName map[string]*precreatedQueue
}

// Start starts the emulator or connects to an external one, and opens the gateway. Cancelling the context after
// Start has returned does not stop the emulator. The caller must close the broker.
//
// The first start for each user downloads the emulator's jars with mvn. The error is a [*server.MissingError] if
// Java, Maven or the jars are not available.
//
// The URL of an external emulator is sqs://host:port or http://host:port. That emulator must accept any
// credentials. Clients reach it through the gateway too.
func Start(ctx context.Context, o server.Options) (*SQS, error) {
	s := &SQS{Base: broker.NewBase(brokers.SQS, o), precreatedQueueByName: map[string]*precreatedQueue{}}
	var emulatorAddr string
	var emulator *childProcess
	if o.ExternalURL == "" {
		in, err := javaServer().Install(ctx, o)
		if err != nil {
			return nil, err
		}
		if emulator, err = startChild(ctx, in, o); err != nil {
			return nil, err
		}
		emulatorAddr, s.ServerVersion = emulator.addr, in.Version
	} else {
		u, err := url.Parse(o.ExternalURL)
		if err != nil || u.Hostname() == "" || u.User != nil {
			return nil, fmt.Errorf("read the broker's URL %s: write it as sqs://host:port", server.RedactURL(o.ExternalURL))
		}
		emulatorAddr = s.HostPort(u)
	}
	s.client = newClient(emulatorAddr)
	s.gateway = newGateway(s.client, s.recordCall, s.rewriteCreateQueue)
	if emulator != nil {
		s.Managed = managedService{emulator, s.gateway}
	}
	if _, err := s.client.listQueueURLs(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("ask the broker at %s for its queues: %w", emulatorAddr, err), s.Close())
	}
	if err := s.gateway.startListening(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.ServerAddr = s.gateway.addr
	return s, nil
}

// recordCall passes a forwarded call to the ledgers of the streams that it concerns.
func (s *SQS) recordCall(c *apiCall, a *parsedResponse, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, stream := range s.streams {
		if stream.includesQueue(c.queueName()) {
			stream.ledger.recordCall(c, a, err)
		}
	}
}

// registerStream adds a stream, with the queues that the harness created for it.
func (s *SQS) registerStream(stream *Stream, created map[string]*precreatedQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.precreatedQueueByName, created)
	s.streams = append(s.streams, stream)
	for name := range created {
		s.gateway.deduplicationScopes.setQueueScope(name, stream.deduplicationScope)
	}
}

// versionsOf returns the stream with those that [Stream.Extend] has made of it, unless they have been dropped.
func (s *SQS) versionsOf(stream *Stream) []*Stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Keep(s.streams, func(other *Stream) bool { return other.first() == stream.first() })
}

func (s *SQS) unregisterStream(stream *Stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams = slices.DeleteFunc(s.streams, func(other *Stream) bool { return other == stream })
	s.gateway.forgetQueues(stream.includesQueue)
	s.gateway.batchFailures.forgetStream(stream)
	maps.DeleteFunc(s.precreatedQueueByName, func(name string, _ *precreatedQueue) bool { return stream.Matches(name) })
}

// Codec implements [broker.Broker].
func (s *SQS) Codec() func() frame.Conversation {
	return func() frame.Conversation { return sqswire.New() }
}

// URL returns the endpoint for clients: http://host:port.
func (s *SQS) URL() string { return endpointURL(s.gateway.addr) }

func endpointURL(addr string) string { return "http://" + addr }

// UnproxiedConnections implements [broker.Broker]. It looks at the gateway's port and at the emulator's.
func (s *SQS) UnproxiedConnections(ctx context.Context, proxiedIDs []uint64) ([]string, error) {
	atGateway, err := s.Base.UnproxiedConnections(ctx, proxiedIDs)
	if err != nil {
		return nil, err
	}
	atEmulator, err := server.UnproxiedConnections(s.client.addr, s.Descriptor().Noun)
	return append(atGateway, atEmulator...), err
}

// Close closes the gateway and stops a managed emulator, whose messages are then lost.
func (s *SQS) Close() error {
	err := s.gateway.close()
	s.client.close()
	return errors.Join(err, s.Stop())
}
