package kafkabroker

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

const (
	// containedStart is where the official image has Kafka's own script.
	containedStart = "/opt/kafka/bin/kafka-server-start.sh"
	// containedDir takes the configuration, containedData what the broker keeps.
	containedDir  = "/outboxtest"
	containedData = containedDir + "/data"
	// containedScript starts Kafka on the configuration that it is given as $0: patient the
	// first time, and not when the container is started again.
	containedScript = `[ -e "$0.started" ] || { : >"$0.started"; set -- --override ` + patient + `; }
exec ` + containedStart + ` "$0" "$@"`
)

var tagVersion = regexp.MustCompile(`:(\d[\w.]*)[^/]*$`)

// contain starts the broker in a container, with the configuration of any own one. The
// image's script for that takes only some of it, and is passed by. Clients are told to
// come to a port, so it has to be the same inside and out.
func (k *Kafka) contain(ctx context.Context, o server.Options) error {
	return server.OnFreePorts(ctx, portCount, func(free []int) error {
		p := portsOf(free)
		c, err := server.Contain(ctx, o.Engine, engine.Spec{
			Name: "kafka", Image: o.Image, User: "root", Ports: map[int]int{p.clients: p.clients},
			Entrypoint: []string{"sh", "-c", containedScript, propertiesIn(containedDir)}, Command: []string{},
			Env: []string{"KAFKA_HEAP_OPTS=-Xms64m -Xmx256m"},
			Files: map[string]engine.File{
				propertiesIn(containedDir):             {Text: []byte(properties(containedData, p, "0.0.0.0")), Mode: 0o644},
				filepath.Join(containedData, metaFile): {Text: []byte(meta()), Mode: 0o644},
			},
			Log: filepath.Join(o.Dir, "kafka.log"), MaxLog: o.MaxLog,
		}, func(ctx context.Context, c *engine.Container) error { return serves(ctx, c.Addr(p.clients)) })
		if err != nil {
			return err
		}
		k.Started, k.ServerAddr = c, c.Container().Addr(p.clients)
		if found := tagVersion.FindStringSubmatch(o.Image); found != nil {
			k.ServerVersion = found[1]
		}
		return nil
	})
}

// serves says whether a broker answers, as a part of its own cluster.
func serves(ctx context.Context, addr string) error {
	client, err := dial(addr)
	if err != nil {
		return err
	}
	defer client.Close()
	brokers, err := kadm.NewClient(client).ListBrokers(ctx)
	if err == nil && len(brokers) == 0 {
		err = fmt.Errorf("it is not yet a part of its cluster")
	}
	return err
}
