// Package kafkabroker gives a job Kafka: a broker of one node (KRaft, controller and
// broker in one process) on the Java of this machine, or one given by URL; the topics
// of each trial, and what they hold.
//
// An own broker listens on the loopback only and asks for no credentials, as a fresh
// Kafka does: whoever is on this machine can use it while the run lasts.
//
// The files: install.go and train.go (the broker's Java archives, fetched once a user,
// and what makes its start fast), config.go, child.go (its process), ready.go, stream.go
// (the topics of a trial), log.go and fetch.go (what they hold), groups.go
// (who reads them), drop.go.
package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/kafkawire"
)

const (
	// retryFirst and retryMost are how long our client waits until it tries again.
	retryFirst = 10 * time.Millisecond
	retryMost  = 250 * time.Millisecond
	// answerPatience bounds a question when the context does not.
	answerPatience = 30 * time.Second
)

// Kafka is the job's broker.
type Kafka struct {
	broker.Base

	mu     sync.Mutex
	client *kgo.Client
	node   int32 // the broker's id
}

// Start starts a broker, or connects to the one given. The context bounds the start
// only; the caller closes what is returned. The first start of a user fetches Kafka's
// archives with mvn, which takes a minute or more. The error is a
// [*server.MissingError] where this machine lacks what it takes.
func Start(ctx context.Context, o server.Options) (*Kafka, error) {
	k := &Kafka{Base: broker.NewBase(brokers.Kafka, o)}
	var err error
	switch {
	case o.URL != "":
		err = k.find(o.URL)
	case o.Engine != nil:
		err = k.contain(ctx, o)
	default:
		err = k.startHere(ctx, o)
	}
	if err != nil {
		return nil, err
	}
	if err = k.connect(ctx); err == nil {
		err = k.ready(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, k.Close())
	}
	return k, nil
}

// find reads the URL of a broker given.
func (k *Kafka) find(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" {
		return fmt.Errorf("read the broker's URL %s: write it as kafka://host:port", server.RedactURL(address))
	}
	if u.User != nil {
		return fmt.Errorf("the broker's URL %s has a user: give the address of a listener without credentials (PLAINTEXT)", server.RedactURL(address))
	}
	k.ServerAddr = k.HostPort(u)
	return nil
}

// startHere starts a broker on this machine.
func (k *Kafka) startHere(ctx context.Context, o server.Options) error {
	in, err := javaServer().Install(ctx, o)
	if err != nil {
		return err
	}
	c, err := startChild(ctx, in, o)
	if err != nil {
		return err
	}
	k.Started, k.ServerAddr, k.ServerVersion = c, c.addr, in.Version
	return nil
}

// connect makes the harness's own client, in place of an earlier one, and returns
// when the broker serves.
func (k *Kafka) connect(ctx context.Context) error {
	client, err := dial(k.Addr())
	if err != nil {
		return fmt.Errorf("connect to the broker at %s: %w", k.Addr(), err)
	}
	ctx, cancel := context.WithTimeout(ctx, server.StartPatience)
	defer cancel()
	node, err := k.greet(ctx, client)
	if err != nil {
		client.Close()
		return fmt.Errorf("connect to the broker at %s: %w", k.Addr(), err)
	}
	k.disconnect()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.client, k.node = client, node
	return nil
}

// greet asks until the broker is a part of its own cluster, and returns its id. Of a
// cluster of several the proxies would hide all but one.
func (k *Kafka) greet(ctx context.Context, client *kgo.Client) (node int32, err error) {
	for {
		nodes, err := kadm.NewClient(client).ListBrokers(ctx)
		switch {
		case err == nil && len(nodes) == 1:
			return nodes[0].NodeID, nil
		case err == nil && len(nodes) > 1:
			return 0, fmt.Errorf("it is one of %d brokers: give the URL of one that is alone", len(nodes))
		case !k.Own() && err != nil:
			return 0, err
		}
		select {
		case <-ctx.Done():
			return 0, errors.Join(ctx.Err(), err, k.Check())
		case <-k.Done():
			return 0, k.Check()
		case <-time.After(retryFirst):
		}
	}
}

// dial makes a client, which connects when it is used.
func dial(addr string) (*kgo.Client, error) {
	return kgo.NewClient(
		kgo.SeedBrokers(addr), kgo.ClientID(server.Application), kgo.DisableClientMetrics(), kgo.MetadataMinAge(retryFirst),
		kgo.RetryBackoffFn(func(tries int) time.Duration { return min(retryFirst<<min(tries, 10), retryMost) }),
	)
}

func (k *Kafka) disconnect() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.client != nil {
		k.client.Close()
	}
	k.client = nil
}

// links are the harness's client and the broker's id.
func (k *Kafka) links() (*kgo.Client, int32, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.client == nil {
		return nil, 0, errors.New("the stack is closed")
	}
	return k.client, k.node, nil
}

// admin asks the broker for what is not in a topic.
func (k *Kafka) admin() (*kadm.Client, error) {
	client, _, err := k.links()
	if err != nil {
		return nil, err
	}
	return kadm.NewClient(client), nil
}

// Codec implements [broker.Broker].
func (k *Kafka) Codec() func() frame.Conversation { return new(kafkawire.Link).Conversation }

// URL is how to connect to the broker itself: kafka://host:port.
func (k *Kafka) URL() string { return urlOf(k.Addr()) }

func urlOf(addr string) string { return "kafka://" + addr }

// Restart is that of [server.Life], after which the harness connects again.
func (k *Kafka) Restart(ctx context.Context) error {
	if err := k.Life.Restart(ctx); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	return k.connect(ctx)
}

// Close ends an own server, whose data goes with the stack.
func (k *Kafka) Close() error {
	k.disconnect()
	return k.End()
}
