package natsbroker

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/nats-io/nats.go"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	logFile = "nats.log"
	// containerConfigPath and containerStoreDir are paths inside the container.
	containerConfigPath = "/outboxtest.conf"
	containerStoreDir   = "/data"
)

// startContainer starts the server in a container, with the same accounts and limits as a local server.
func (n *NATS) startContainer(ctx context.Context, o server.Options) error {
	c := newServerConfig(containerStoreDir)
	text := accountsConfig(c)
	text["server_name"], text["port"] = server.ClientName, nats.DefaultPort
	text["jetstream"] = map[string]any{"store_dir": c.StoreDir, "max_memory_store": maxMemoryStoreBytes, "max_file_store": maxFileStoreBytes}
	file, err := json.Marshal(text)
	if err != nil {
		return fmt.Errorf("write the broker's configuration: %w", err)
	}
	container, err := server.StartContainer(ctx, o.Engine, engine.Spec{
		Name: "nats", Image: o.Image, Command: []string{"--config", containerConfigPath}, Ports: map[int]int{nats.DefaultPort: 0},
		Files:   map[string]engine.File{containerConfigPath: {Text: file, Mode: 0o644}},
		LogPath: filepath.Join(o.Dir, logFile), MaxLogBytes: o.MaxLogBytes, Secrets: []string{c.Password, c.SystemPassword},
	}, func(ctx context.Context, c *engine.Container) error {
		return server.ExpectGreeting(ctx, c.Addr(nats.DefaultPort), "", "INFO ")
	})
	if err != nil {
		return err
	}
	n.setManagedServer(container, container.Container().Addr(nats.DefaultPort), c)
	return nil
}
