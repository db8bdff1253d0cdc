package kafkabroker

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	// containerStartScript is the path of Kafka's start script in the official image.
	containerStartScript = "/opt/kafka/bin/kafka-server-start.sh"
	// containerDir is the folder for the configuration inside the container. containerDataDir is the folder for
	// the broker's data.
	containerDir     = "/outboxtest"
	containerDataDir = containerDir + "/data"
	// containerEntrypoint starts Kafka with the configuration file in $0. It adds longSessionTimeoutSetting on the first
	// start only.
	containerEntrypoint = `[ -e "$0.started" ] || { : >"$0.started"; set -- --override ` + longSessionTimeoutSetting + `; }
exec ` + containerStartScript + ` "$0" "$@"`
)

var imageVersionPattern = regexp.MustCompile(`:(\d[\w.]*)[^/]*$`)

// startContainer starts the broker in a container, with the same configuration as a local broker. The image's
// setup script is not used, because the script supports only some of the settings. The broker advertises its port
// to clients, so the port must be the same inside and outside the container.
func (k *Kafka) startContainer(ctx context.Context, o server.Options) error {
	return server.StartOnFreePorts(ctx, portCount, func(free []int) error {
		p := assignPorts(free)
		c, err := server.StartContainer(ctx, o.Engine, engine.Spec{
			Name: "kafka", Image: o.Image, User: "root", Ports: map[int]int{p.clientPort: p.clientPort},
			Entrypoint: []string{"sh", "-c", containerEntrypoint, propertiesPath(containerDir)}, Command: []string{},
			Env: []string{"KAFKA_HEAP_OPTS=-Xms64m -Xmx256m"},
			Files: map[string]engine.File{
				propertiesPath(containerDir):                        {Text: []byte(serverPropertiesText(containerDataDir, p, "0.0.0.0")), Mode: 0o644},
				filepath.Join(containerDataDir, metaPropertiesFile): {Text: []byte(metaPropertiesText()), Mode: 0o644},
			},
			LogPath: filepath.Join(o.Dir, "kafka.log"), MaxLogBytes: o.MaxLogBytes,
		}, func(ctx context.Context, c *engine.Container) error { return checkServing(ctx, c.Addr(p.clientPort)) })
		if err != nil {
			return err
		}
		k.Managed, k.ServerAddr = c, c.Container().Addr(p.clientPort)
		if found := imageVersionPattern.FindStringSubmatch(o.Image); found != nil {
			k.ServerVersion = found[1]
		}
		return nil
	})
}

// checkServing returns an error unless the broker answers and has joined its own cluster.
func checkServing(ctx context.Context, addr string) error {
	client, err := dial(addr)
	if err != nil {
		return err
	}
	defer client.Close()
	brokers, err := kadm.NewClient(client).ListBrokers(ctx)
	if err == nil && len(brokers) == 0 {
		err = fmt.Errorf("the broker has not joined its cluster yet")
	}
	return err
}
