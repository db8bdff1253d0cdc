package kafkabroker

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	loopback = "127.0.0.1"
	// partitions is how many a topic has that does not say: enough for events to be
	// out of order where a publisher leaves out the key.
	partitions = 3
	nodeID     = 1
	metaFile   = "meta.properties"
)

// ports are those of an own broker: for clients, for what it says to itself as a
// broker, and for its controller.
type ports struct{ clients, brokers, controller int }

const portCount = 3

func portsOf(free []int) ports { return ports{free[0], free[1], free[2]} }

// format makes the storage and the configuration of a fresh broker. What makes a
// folder Kafka's is meta.properties; the rest of what its own tool writes is the
// version of the metadata, for which the broker has a default (its own), so that no
// second Java process has to start for it.
func format(dir string, p ports) error {
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return fmt.Errorf("make the broker's folder: %w", err)
	}
	if err := os.WriteFile(filepath.Join(data, metaFile), []byte(meta()), 0o600); err != nil {
		return fmt.Errorf("format the broker's storage: %w", err)
	}
	if err := os.WriteFile(propertiesIn(dir), []byte(properties(data, p, loopback)), 0o600); err != nil {
		return fmt.Errorf("write the broker's configuration: %w", err)
	}
	return nil
}

// meta is what makes a folder that of a new cluster.
func meta() string {
	id := make([]byte, 16)
	_, _ = rand.Read(id) // it never fails
	id[0] &= 0x7f        // Kafka's own begin with no dash
	return fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\n", base64.RawURLEncoding.EncodeToString(id), nodeID)
}

func propertiesIn(dir string) string { return filepath.Join(dir, "server.properties") }

// properties is the broker's configuration. Its durability is that of a default
// broker with one replica; the rest is made for a small one that starts fast. It
// listens for clients at an address, and tells them that it is on the loopback.
func properties(data string, p ports, clientsAt string) string {
	listener := func(name string, port int) string { return fmt.Sprintf("%s://%s:%d", name, loopback, port) }
	brokers := listener("CLIENTS", p.clients) + "," + listener("BROKERS", p.brokers)
	listeners := fmt.Sprintf("CLIENTS://%s:%d,", clientsAt, p.clients) + listener("BROKERS", p.brokers)
	return strings.Join([]string{
		"process.roles=broker,controller",
		fmt.Sprintf("node.id=%d", nodeID),
		fmt.Sprintf("controller.quorum.voters=%d@%s:%d", nodeID, loopback, p.controller),
		"listeners=" + listeners + "," + listener("CONTROLLER", p.controller),
		"advertised.listeners=" + brokers,
		"listener.security.protocol.map=CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name=BROKERS",
		"controller.listener.names=CONTROLLER",
		// In properties a backslash begins an escape.
		"log.dirs=" + strings.ReplaceAll(data, `\`, `\\`),

		fmt.Sprintf("num.partitions=%d", partitions),
		"auto.create.topics.enable=true",
		"offsets.topic.num.partitions=1", "offsets.topic.replication.factor=1",
		"transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
		"share.coordinator.state.topic.num.partitions=1", "share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		// How often the broker looks for transactions that were open for too long: 10 s by default.
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
		// So that a test may have a dead consumer's place given away soon.
		"group.min.session.timeout.ms=100",
		"group.initial.rebalance.delay.ms=0",
		// A controller that has just started takes its killed broker for alive until this is
		// over, and lets the new one wait: 9 s by default. See also patient.
		"broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=200",

		"num.network.threads=1", "num.io.threads=2", "background.threads=2", "num.recovery.threads.per.data.dir=1",
		"group.coordinator.threads=1", "share.coordinator.threads=1",
		"log.cleaner.enable=false", // its buffer alone is 128 MiB
		"log.index.size.max.bytes=1048576",
	}, "\n") + "\n"
}
