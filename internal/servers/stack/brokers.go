package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/driver"
	"github.com/outboxtest/outboxtest/internal/servers/destination/natsbroker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// IsBrokerRole reports whether the harness's own binary acts as a broker's server when it is started in this role.
func IsBrokerRole(role string) bool { return role == natsbroker.Role }

// BrokerMain runs a broker's server in this process until the server ends. If the role is not a broker role,
// BrokerMain returns false at once.
func BrokerMain(ctx context.Context, role string) (handled bool, err error) {
	if IsBrokerRole(role) {
		return true, natsbroker.Main(ctx)
	}
	return false, nil
}

// startBroker connects to an external broker, or starts a broker. It tries the start methods that
// Options.BrokerSource allows, in order, until one works.
func startBroker(ctx context.Context, s *Stack) (broker.Broker, error) {
	o := s.options
	d, err := selectBroker(o.BrokerKind, o.BrokerSource)
	if err != nil {
		return nil, err
	}
	s.brokerImage = ""
	if server.IsURL(o.BrokerSource) {
		return s.connectToBroker(ctx, d)
	}
	missing := &server.MissingError{
		Server: string(d.Kind) + " in a container",
		Fix:    "leave out --broker container: then the broker runs on this machine, where it is installed; or give the URL of one",
	}
	if o.BrokerSource != Container || d.ServerURLScheme == "" && d.DefaultImage == "" { // the harness's own server needs no container
		b, err := s.startLocalBroker(ctx, d, o.BrokerPool)
		if err == nil || o.BrokerSource == Local || d.DefaultImage == "" || !errors.As(err, &missing) {
			return b, err
		}
	}
	b, err := s.startBrokerContainer(ctx, d)
	if err != nil {
		missing.Attempts = append(missing.Attempts, server.FailedStart{StartMethod: "a container", Err: err})
		return nil, s.images.explain(string(d.Kind), missing)
	}
	return b, nil
}

// startLocalBroker takes a pool that may be nil.
func (s *Stack) startLocalBroker(ctx context.Context, d brokers.Descriptor, pool *server.Pool) (b broker.Broker, _ error) {
	kind := string(d.Kind)
	if s.images.wanted(kind) != s.options.ImageByKind[kind] { // the pool has the server with which the session began
		pool = nil
	}
	if !d.CanBeUnpacked || !isAuto(s.options.BrokerSource) {
		return s.launchBroker(ctx, d, server.Options{Pool: pool})
	}
	err := s.startAsLocalProcess(ctx, kind, d.DefaultImage, func(programs *isolate.Chroot) (err error) {
		b, err = s.launchBroker(ctx, d, server.Options{Pool: pool, Programs: programs})
		return err
	})
	return b, err
}

// connectToBroker connects to an external broker. A client gets no useful error from a port that expects TLS, so
// after a failure the port is asked whether it does.
func (s *Stack) connectToBroker(ctx context.Context, d brokers.Descriptor) (broker.Broker, error) {
	b, err := s.launchBroker(ctx, d, server.Options{ExternalURL: s.options.BrokerSource})
	if u, parseErr := url.Parse(s.options.BrokerSource); err != nil && parseErr == nil && !errors.Is(err, server.ErrTLSRequired) {
		if addr := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), d.DefaultPort)); server.SpeaksTLS(ctx, addr) {
			return nil, server.TLSRequiredError("the broker", addr, err)
		}
	}
	return b, err
}

// startBrokerContainer starts the broker in a container.
func (s *Stack) startBrokerContainer(ctx context.Context, d brokers.Descriptor) (broker.Broker, error) {
	if d.DefaultImage == "" {
		return nil, fmt.Errorf("the harness supports no image of %s", d.Kind)
	}
	e, err := s.containerEngine(ctx)
	if err != nil {
		return nil, err
	}
	image := cmp.Or(s.options.BrokerImage, d.DefaultImage)
	b, err := s.launchBroker(ctx, d, server.Options{Engine: e, Image: image})
	if err == nil {
		s.brokerImage = image
	}
	return b, err
}

// launchBroker creates a new folder for the broker and calls the Start function of the broker's driver.
func (s *Stack) launchBroker(ctx context.Context, d brokers.Descriptor, o server.Options) (broker.Broker, error) {
	s.startedBrokerCount++
	o.Dir = filepath.Join(s.dir, fmt.Sprintf("broker-%d", s.startedBrokerCount))
	if err := os.Mkdir(o.Dir, 0o711); err != nil {
		return nil, fmt.Errorf("make the broker's folder: %w", err)
	}
	all := s.options
	o.MaxLogBytes, o.Guard, o.RoleCommand, o.Log, o.RunID = all.MaxLogBytes, all.Guard, all.RoleCommand, all.Log, all.RunID
	if d.MayBeCache { // its keys must expire by the target's time
		s.clockOnce.Do(s.createClock)
		o.BrokerClock = s.Clock
	}
	return driver.Of(d.Kind).Start(ctx, o)
}

// selectBroker returns the descriptor of the broker that Options.BrokerKind and Options.BrokerSource ask for.
func selectBroker(kind, where string) (brokers.Descriptor, error) {
	scheme, _, isURL := strings.Cut(where, "://")
	if isURL {
		d, found := brokers.Find(func(d brokers.Descriptor) bool { return d.ServerURLScheme == scheme && scheme != "" })
		if !found {
			return d, fmt.Errorf("the broker's URL %s must begin with one of %s://; the proxies speak no TLS to a server", server.RedactURL(where), strings.Join(brokers.Schemes(), "://, "))
		}
		if kind != "" && kind != string(d.Kind) {
			return d, fmt.Errorf("the broker at %s is %s, but the run needs %s", server.RedactURL(where), d.Kind, kind)
		}
		return d, nil
	}
	d := brokers.Of(kind)
	if kind != "" && kind != string(d.Kind) {
		return d, fmt.Errorf("there is no broker %q; there are %s", kind, strings.Join(brokers.Kinds(), ", "))
	}
	if where != "" && where != Auto && where != Local && where != Container {
		return d, fmt.Errorf("broker %q must be %s, %s, %s or a URL", where, Auto, Local, Container)
	}
	return d, nil
}
