// Package kafkabroker gives a job a Kafka broker, the topics of each trial, and their log. A managed broker is a
// single KRaft node, with controller and broker in one process. It runs on this machine's Java or in a container.
//
// A managed broker listens only on the loopback address. Like a fresh Kafka it asks for no credentials, so every
// user of this machine can connect while the run lasts.
package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/kafkawire"
)

const (
	// The harness's client waits between minRetryDelay and maxRetryDelay before a retry.
	minRetryDelay = 10 * time.Millisecond
	maxRetryDelay = 250 * time.Millisecond
	// requestTimeout limits a request if the context has no earlier deadline.
	requestTimeout = 30 * time.Second
)

// Kafka is the job's broker.
type Kafka struct {
	broker.Base

	client    atomic.Pointer[kgo.Client] // replaced after a restart
	nodeID    atomic.Int32
	closeOnce sync.Once
}

// Start starts a broker or connects to an external one. Cancelling the context after Start has returned does not
// stop the broker. The caller must close the broker.
//
// The first start for each user downloads Kafka's jars with mvn, which takes a minute or more. The error is a
// [*server.MissingError] if Java, Maven or the jars are not available.
func Start(ctx context.Context, o server.Options) (*Kafka, error) {
	k := &Kafka{Base: broker.NewBase(brokers.Kafka, o)}
	var err error
	switch {
	case o.ExternalURL != "":
		err = k.useExternalServer(o.ExternalURL)
	case o.Engine != nil:
		err = k.startContainer(ctx, o)
	default:
		err = k.startLocal(ctx, o)
	}
	if err != nil {
		return nil, err
	}
	if err = k.connect(ctx); err == nil {
		err = k.warmUp(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, k.Close())
	}
	return k, nil
}

// useExternalServer parses the URL of an external broker and stores its address.
func (k *Kafka) useExternalServer(address string) error {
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

// startLocal starts a broker as a process on this machine.
func (k *Kafka) startLocal(ctx context.Context, o server.Options) error {
	in, err := javaServer().Install(ctx, o)
	if err != nil {
		return err
	}
	c, err := startChild(ctx, in, o)
	if err != nil {
		return err
	}
	k.Managed, k.ServerAddr, k.ServerVersion = c, c.addr, in.Version
	return nil
}

// connect replaces the harness's client with a new one, and waits until the broker is serving.
func (k *Kafka) connect(ctx context.Context) error {
	client, err := dial(k.Addr())
	if err != nil {
		return fmt.Errorf("connect to the broker at %s: %w", k.Addr(), err)
	}
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	node, err := k.awaitNodeID(ctx, client)
	if err != nil {
		client.Close()
		return fmt.Errorf("connect to the broker at %s: %w", k.Addr(), err)
	}
	k.nodeID.Store(node)
	if old := k.client.Swap(client); old != nil {
		old.Close()
	}
	return nil
}

// awaitNodeID waits until the broker has joined its own cluster, and returns the broker's node id. It returns an
// error for a cluster of several brokers, because clients could reach only one of them through the proxies.
func (k *Kafka) awaitNodeID(ctx context.Context, client *kgo.Client) (node int32, err error) {
	for {
		nodes, err := kadm.NewClient(client).ListBrokers(ctx)
		switch {
		case err == nil && len(nodes) == 1:
			return nodes[0].NodeID, nil
		case err == nil && len(nodes) > 1:
			return 0, fmt.Errorf("the cluster has %d brokers: give the URL of a cluster with a single broker", len(nodes))
		case !k.IsManaged() && err != nil:
			return 0, err
		}
		select {
		case <-ctx.Done():
			return 0, errors.Join(ctx.Err(), err, k.Check())
		case <-k.Done():
			return 0, k.Check()
		case <-time.After(minRetryDelay):
		}
	}
}

// dial returns a client that connects on first use.
func dial(addr string) (*kgo.Client, error) {
	return kgo.NewClient(
		kgo.SeedBrokers(addr), kgo.ClientID(server.ClientName), kgo.DisableClientMetrics(), kgo.MetadataMinAge(minRetryDelay),
		kgo.RetryBackoffFn(func(tries int) time.Duration { return min(minRetryDelay<<min(tries, 10), maxRetryDelay) }),
	)
}

// adminClient returns a client for administrative requests.
func (k *Kafka) adminClient() *kadm.Client { return kadm.NewClient(k.client.Load()) }

// Codec implements [broker.Broker].
func (k *Kafka) Codec() func() frame.Conversation { return new(kafkawire.Link).Conversation }

// URL returns kafka://host:port for a direct connection.
func (k *Kafka) URL() string { return kafkaURL(k.Addr()) }

func kafkaURL(addr string) string { return "kafka://" + addr }

// Restart restarts the broker and reconnects the harness's client.
func (k *Kafka) Restart(ctx context.Context) error {
	if err := k.Handle.Restart(ctx); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	return k.connect(ctx)
}

// Close closes the harness's client. It also stops a managed broker.
func (k *Kafka) Close() error {
	if client := k.client.Load(); client != nil {
		k.closeOnce.Do(client.Close)
	}
	return k.Stop()
}
