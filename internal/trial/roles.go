package trial

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Instances is how many of each role a scenario runs.
func Instances(target targets.Target, s scenario.Scenario) map[string]int {
	n := map[string]int{targets.RoleApp: 1, targets.RoleRelay: target.Relays(s.Replicas), targets.RoleConsumer: 1}
	if s.Overlaps() {
		n[targets.RoleApp] = 2
	}
	if target.Consumer != nil {
		n[targets.RoleConsumer] = max(1, target.Consumer.Replicas)
	}
	return n
}

// prepare makes the instances and the proxies of their links. Nothing is
// started yet.
func (t *trial) prepare() error {
	for _, role := range []string{targets.RoleApp, targets.RoleConsumer, targets.RoleRelay} {
		for i := range Instances(t.job.Target, t.scenario)[role] {
			if err := t.prepareInstance(faults.Instance{Role: role, Index: i}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *trial) prepareInstance(id faults.Instance) error {
	box, err := t.job.newBox(t.ctx, id.Role)
	if err != nil {
		return err
	}
	if box != nil {
		t.boxes = append(t.boxes, box)
	}
	postgres, broker, err := t.job.link(t.board, id, box)
	if err != nil {
		return err
	}
	in, err := t.makeInstance(id, t.job.addresses(id, t.db.Name, postgres, broker, t.stream), box)
	if err != nil {
		return err
	}
	t.instances[id] = in
	t.order = append(t.order, in)
	return nil
}

// makeInstance completes the addresses with what is the instance's own.
func (t *trial) makeInstance(id faults.Instance, a manifest.Addresses, in *box) (*instance, error) {
	port, files, err := t.job.equip(id, &a, filepath.Join(t.files, id.String()), in)
	if port != nil {
		t.ports = append(t.ports, port)
	}
	if err != nil {
		return nil, err
	}
	spec, err := t.job.spec(id, a, t.logs)
	if err != nil {
		return nil, err
	}
	p := t.job.Target.Process(id.Role)
	made := newInstance(t, id, spec)
	made.addresses, made.port, made.files, made.box = a, port, files, in
	made.ready, made.within = p.Ready, p.StartBudget()
	return made, nil
}

// start starts the instances of the roles that match.
func (t *trial) start(match func(role string) bool) error {
	for _, in := range t.order {
		if !match(in.id.Role) {
			continue
		}
		if err := in.start(); err != nil {
			cannot, ok := errors.AsType[*startError](err)
			if !ok {
				return err // the machine's trouble
			}
			mend := "check " + in.id.Role + ".start in the manifest"
			if in.box != nil {
				mend = "see that docker run starts it, and check what the manifest says of the container of " + in.id.Role
			}
			return &TargetError{Stage: StageStart, Instance: in.id.String(), What: "does not start: " + cannot.err.Error(), Mend: mend}
		}
	}
	return nil
}

// anyOf reports whether an instance of the role is such a one.
func (t *trial) anyOf(role string, such func(*instance) bool) bool {
	return slices.ContainsFunc(t.order, func(in *instance) bool { return in.id.Role == role && such(in) })
}

// relaysUp reports whether every relay runs and is ready, and the relays have been seen on
// their links. One that was seen and does not come back to a link that has been
// healed is what the harness looks for; one that was never seen may go past its
// proxies.
func (t *trial) relaysUp() bool {
	return !t.rec.tally().never && !t.anyOf(t.relayRole(), func(in *instance) bool { return !in.running() || !in.settled() || in.lateness() != "" })
}

// relaysSeen reports whether every relay has begun: what comes twice comes from one that has.
func (t *trial) relaysSeen() bool {
	return !t.anyOf(t.relayRole(), func(in *instance) bool {
		postgres, to := t.state(in.id, faults.Postgres), t.state(in.id, faults.Broker)
		if t.job.Stack.Broker.Kind() == broker.SQS { // its clients connect when they have something to send
			return len(postgres.Completed) == 0
		}
		return !begun(postgres, to, t.rec.polled(in.id))
	})
}

// begun reports whether both links of a relay have carried something. A relay may connect to the broker only
// when it has something to send, and then a poll that found nothing shows that it has begun.
func begun(postgres, broker wire.LinkState, polled bool) bool {
	return len(postgres.Completed) > 0 && (len(broker.Completed) > 0 || polled && !came(broker))
}

// consumersConnected reports whether every consumer has a connection to the broker.
func (t *trial) consumersConnected() bool {
	return !t.anyOf(targets.RoleConsumer, func(in *instance) bool {
		s := t.state(in.id, faults.Broker)
		return s.Readable+s.Opaque == 0
	})
}

// state is that of an instance's link to a server.
func (t *trial) state(id faults.Instance, server faults.Server) wire.LinkState {
	return t.board.State(faults.Link{Instance: id, Server: server})
}

// relayRole is the role whose processes publish.
func (t *trial) relayRole() string {
	if t.job.Target.Relay.InApp {
		return "app"
	}
	return "relay"
}

// relaysInFlight counts the exchanges of the relays that have no reply yet.
func (t *trial) relaysInFlight() int {
	return t.board.InFlight(t.relayRole())
}

// publishesInFlight counts the exchanges between the relays and the broker that
// have no reply yet.
func (t *trial) publishesInFlight() (n int) {
	for _, in := range t.order {
		if in.id.Role == t.relayRole() {
			n += t.state(in.id, faults.Broker).InFlight
		}
	}
	return n
}

// nameless is how long a server keeps a connection whose client has died before it said
// who it is: NATS gives up after two seconds. Nobody has read the server's number of it.
const nameless = 3 * time.Second

// lookForBypasses records the server-side connections that no proxy carries, those that
// stay.
func (t *trial) lookForBypasses(ctx context.Context) error {
	begin := t.rec.clock()
	return t.until(ctx, func() (bool, error) {
		bypassed, err := t.bypasses(ctx)
		if err != nil {
			return false, fmt.Errorf("look for connections past the proxies: %w", err)
		}
		over := len(bypassed) == 0 || t.rec.clock().Sub(begin) > nameless
		if over {
			t.rec.ledger(properties.Ledger{Name: properties.LedgerBackends, Bypassed: bypassed})
		}
		return over, nil
	})
}

func (t *trial) bypasses(ctx context.Context) (list []string, err error) {
	backends, err := t.db.Backends(ctx)
	if err != nil {
		return nil, err
	}
	carried := t.board.Backends()
	for _, b := range backends {
		if !slices.Contains(carried[faults.Postgres], uint64(b.PID)) {
			list = append(list, fmt.Sprintf("a connection to Postgres by %q", b.ApplicationName))
		}
	}
	strangers, err := t.job.Stack.Broker.Strangers(ctx, carried[faults.Broker])
	if err != nil && !errors.Is(err, server.ErrUnknown) {
		return nil, err
	}
	return append(list, strangers...), nil
}
