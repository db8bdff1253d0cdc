package rabbitbroker

import (
	"context"
	"crypto/rand"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// Where the official image, and any that is made like it, has its configuration. The
// advanced one is written in Erlang's terms and goes before the other.
const (
	containedConfig  = "/etc/rabbitmq/advanced.config"
	containedPlugins = "/etc/rabbitmq/enabled_plugins"
)

// box is an own server in a container.
type box struct {
	*server.Contained
	password string
}

// contain starts the server in a container, with the configuration of any own one.
func (r *RabbitMQ) contain(ctx context.Context, o server.Options) error {
	b := box{password: rand.Text()}
	var err error
	b.Contained, err = server.Contain(ctx, o.Engine, engine.Spec{
		Name: "rabbitmq", Image: o.Image, Ports: map[int]int{defaultPort: 0, managementPort: 0},
		Env:   []string{"RABBITMQ_LOGS=-"},
		Files: map[string]engine.File{containedConfig: b.config(nil), containedPlugins: {Text: []byte(plugins), Mode: 0o644}},
		Log:   filepath.Join(o.Dir, "rabbitmq.log"), MaxLog: o.MaxLog, Secrets: []string{b.password},
	}, func(ctx context.Context, c *engine.Container) error {
		if r.api == nil {
			r.setManagedAddresses(c.Addr(defaultPort), c.Addr(managementPort), b.password)
		}
		// The listener for clients opens last, so any answer to the protocol header means ready.
		if err := server.ExpectGreeting(ctx, r.Addr(), "AMQP\x00\x00\x09\x01", ""); err != nil {
			return err
		}
		_, err := r.api.version(ctx)
		return err
	})
	if err != nil {
		return err
	}
	r.Started, r.trace = b, b.trace
	return nil
}

// config is the file that a container is told by which virtual hosts to trace. Others
// than root have to read it; whoever is inside may know the password.
func (b box) config(traced []string) engine.File {
	inside := ports{amqp: defaultPort, management: managementPort}
	return engine.File{Text: []byte(configuration(inside, "0.0.0.0", b.password, traced)), Mode: 0o644}
}

func (b box) trace(ctx context.Context, vhosts []string) error {
	return b.Container().Put(ctx, containedConfig, b.config(vhosts))
}
