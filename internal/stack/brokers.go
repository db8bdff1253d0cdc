package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/kafkabroker"
	"github.com/outboxtest/outboxtest/internal/stack/natsbroker"
	"github.com/outboxtest/outboxtest/internal/stack/rabbitbroker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
	"github.com/outboxtest/outboxtest/internal/stack/sqsbroker"
)

// product is a broker that a stack can start or connect to.
type product struct {
	kind   string
	scheme string // of its URLs
	image  string // the official one; empty where it runs in no container
	start  func(ctx context.Context, o server.Options) (broker.Broker, error)
}

func products() []product {
	return []product{
		{broker.NATS, "nats", "nats:2", starter(natsbroker.Start)},
		{broker.RabbitMQ, "amqp", "rabbitmq:3.13", starter(rabbitbroker.Start)},
		{broker.SQS, "sqs", "", starter(sqsbroker.Start)},
		{broker.Kafka, "kafka", "apache/kafka:4.1.1", starter(kafkabroker.Start)},
	}
}

// starter keeps the nil pointer of a start that failed from becoming a broker that is not nil.
func starter[B broker.Broker](start func(context.Context, server.Options) (B, error)) func(context.Context, server.Options) (broker.Broker, error) {
	return func(ctx context.Context, o server.Options) (broker.Broker, error) {
		b, err := start(ctx, o)
		if err != nil {
			return nil, err
		}
		return b, nil
	}
}

// BrokerMain plays the broker that [Options.Role] names, if it is one; else it
// returns false.
func BrokerMain(ctx context.Context, role string) (played bool, err error) {
	if role == natsbroker.Role {
		return true, natsbroker.Main(ctx)
	}
	return false, nil
}

// startBroker starts the broker in the first way that there is here, of those that
// Options.Broker allows, or connects to the one given.
func startBroker(ctx context.Context, s *Stack) (broker.Broker, error) {
	o := s.options
	p, err := productOf(o.Kind, o.Broker)
	if err != nil {
		return nil, err
	}
	s.image = ""
	if isURL(o.Broker) {
		return s.launch(ctx, p, server.Options{URL: o.Broker})
	}
	missing := &server.MissingError{
		What: p.kind + " in a container",
		Mend: "leave out --broker container: then the broker runs on this machine, where it is installed; or give the URL of one",
	}
	if o.Broker != Container {
		b, err := s.launch(ctx, p, server.Options{})
		if err == nil || o.Broker == Local || p.image == "" || !errors.As(err, &missing) {
			return b, err
		}
	}
	b, err := s.containBroker(ctx, p)
	if err != nil {
		missing.Tried = append(missing.Tried, server.Attempt{Way: "a container", Err: err})
		return nil, missing
	}
	return b, nil
}

// containBroker starts the broker in a container.
func (s *Stack) containBroker(ctx context.Context, p product) (broker.Broker, error) {
	if p.image == "" {
		return nil, fmt.Errorf("there is no image of %s that the harness knows how to run", p.kind)
	}
	e, err := s.engine(ctx)
	if err != nil {
		return nil, err
	}
	return s.launch(ctx, p, server.Options{Engine: e, Image: cmp.Or(s.options.BrokerImage, p.image)})
}

// launch starts the next broker, which gets a folder of its own, where the options say.
func (s *Stack) launch(ctx context.Context, p product, o server.Options) (broker.Broker, error) {
	s.brokers++
	o.Dir = filepath.Join(s.dir, fmt.Sprintf("broker-%d", s.brokers))
	if err := os.Mkdir(o.Dir, 0o711); err != nil {
		return nil, fmt.Errorf("make the broker's folder: %w", err)
	}
	all := s.options
	o.MaxLog, o.Guard, o.Role, o.Log, o.RunID = all.MaxLog, all.Guard, all.Role, all.Log, all.RunID
	b, err := p.start(ctx, o)
	if err == nil {
		s.image = o.Image
	}
	return b, err
}

// productOf is the broker that is meant by a kind and by where it comes from.
func productOf(kind, where string) (product, error) {
	var kinds, schemes []string
	for _, p := range products() {
		scheme, _, isURL := strings.Cut(where, "://")
		switch {
		case isURL && p.scheme == scheme:
			if kind != "" && kind != p.kind {
				return product{}, fmt.Errorf("the broker at %s is %s, and %s is asked for", server.RedactURL(where), p.kind, kind)
			}
			return p, nil
		case !isURL && (p.kind == kind || kind == "" && p.kind == broker.NATS):
			if where != "" && where != Auto && where != Local && where != Container {
				return product{}, fmt.Errorf("broker %q is none of %s, %s, %s and no URL", where, Auto, Local, Container)
			}
			return p, nil
		}
		kinds, schemes = append(kinds, p.kind), append(schemes, p.scheme+"://")
	}
	if isURL(where) {
		return product{}, fmt.Errorf("the broker's URL %s begins with none of %s", server.RedactURL(where), strings.Join(schemes, ", "))
	}
	return product{}, fmt.Errorf("there is no broker %q; there are %s", kind, strings.Join(kinds, ", "))
}
