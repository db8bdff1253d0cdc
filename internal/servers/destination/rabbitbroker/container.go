package rabbitbroker

import (
	"context"
	"crypto/rand"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// These are the configuration files of the official image and of images built like it. advanced.config is written
// as Erlang terms and overrides the other configuration file.
const (
	containerConfigPath  = "/etc/rabbitmq/advanced.config"
	containerPluginsPath = "/etc/rabbitmq/enabled_plugins"
)

// containerServer is a managed server in a container.
type containerServer struct {
	*server.Containerized
	password string
}

// startContainer starts the server in a container, with the same configuration as a local server.
func (r *RabbitMQ) startContainer(ctx context.Context, o server.Options) error {
	b := containerServer{password: rand.Text()}
	var err error
	b.Containerized, err = server.StartContainer(ctx, o.Engine, engine.Spec{
		Name: "rabbitmq", Image: o.Image, Ports: map[int]int{defaultPort: 0, managementPort: 0},
		Env:     []string{"RABBITMQ_LOGS=-"},
		Files:   map[string]engine.File{containerConfigPath: b.configFile(nil), containerPluginsPath: {Text: []byte(enabledPlugins), Mode: 0o644}},
		LogPath: filepath.Join(o.Dir, "rabbitmq.log"), MaxLogBytes: o.MaxLogBytes, Secrets: []string{b.password},
	}, func(ctx context.Context, c *engine.Container) error {
		if r.api == nil {
			r.setManagedAddresses(c.Addr(defaultPort), c.Addr(managementPort), b.password)
		}
		// The server opens its AMQP port last. So the server is ready as soon as it answers the protocol header.
		if err := server.ExpectGreeting(ctx, r.Addr(), "AMQP\x00\x00\x09\x01", ""); err != nil {
			return err
		}
		_, err := r.api.version(ctx)
		return err
	})
	if err != nil {
		return err
	}
	r.Managed, r.enableTracingAfterRestart = b, b.writeConfig
	return nil
}

// configFile returns the configuration file that switches on message tracing for the given virtual hosts. The file
// is readable by all users, because the server does not run as root. It is harmless that other processes inside
// the container can read the password.
func (b containerServer) configFile(traced []string) engine.File {
	inside := ports{amqpPort: defaultPort, managementAPIPort: managementPort}
	return engine.File{Text: []byte(configFileText(inside, "0.0.0.0", b.password, traced)), Mode: 0o644}
}

func (b containerServer) writeConfig(ctx context.Context, vhosts []string) error {
	return b.Container().WriteFile(ctx, containerConfigPath, b.configFile(vhosts))
}
