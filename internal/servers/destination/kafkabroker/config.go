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
	loopbackHost = "127.0.0.1"
	// defaultPartitions is the number of partitions of a new topic. A topic has several partitions so that events
	// can be reordered if a publisher sends them without a key.
	defaultPartitions  = 3
	nodeID             = 1
	metaPropertiesFile = "meta.properties"
)

// ports holds the three ports of a managed broker: for clients, for traffic between brokers, and for the
// controller.
type ports struct{ clientPort, interBrokerPort, controllerPort int }

const portCount = 3

func assignPorts(free []int) ports { return ports{free[0], free[1], free[2]} }

// formatStorage creates the data folder and the configuration of a new broker. Kafka needs only meta.properties in
// that folder. Kafka's storage tool would also write the levels of the broker's features, but it is a second Java
// process that takes two seconds. [enableFeatures] sets those levels instead.
func formatStorage(dir string, p ports) error {
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return fmt.Errorf("make the broker's folder: %w", err)
	}
	if err := os.WriteFile(filepath.Join(data, metaPropertiesFile), []byte(metaPropertiesText()), 0o600); err != nil {
		return fmt.Errorf("format the broker's storage: %w", err)
	}
	if err := os.WriteFile(propertiesPath(dir), []byte(serverPropertiesText(data, p, loopbackHost)), 0o600); err != nil {
		return fmt.Errorf("write the broker's configuration: %w", err)
	}
	return nil
}

// metaPropertiesText returns the content of meta.properties for a new cluster.
func metaPropertiesText() string {
	id := make([]byte, 16)
	_, _ = rand.Read(id) // rand.Read never fails
	id[0] &= 0x7f        // like Kafka's own ids, this one must not begin with a dash
	return fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\n", base64.RawURLEncoding.EncodeToString(id), nodeID)
}

func propertiesPath(dir string) string { return filepath.Join(dir, "server.properties") }

// serverPropertiesText returns the broker's configuration. The durability settings are Kafka's defaults, with one
// replica. The other settings make the broker small and quick to start. The broker listens for clients on
// listenHost and advertises the loopback address.
func serverPropertiesText(data string, p ports, listenHost string) string {
	listener := func(name string, port int) string { return fmt.Sprintf("%s://%s:%d", name, loopbackHost, port) }
	brokers := listener("CLIENTS", p.clientPort) + "," + listener("BROKERS", p.interBrokerPort)
	listeners := fmt.Sprintf("CLIENTS://%s:%d,", listenHost, p.clientPort) + listener("BROKERS", p.interBrokerPort)
	return strings.Join([]string{
		"process.roles=broker,controller",
		fmt.Sprintf("node.id=%d", nodeID),
		fmt.Sprintf("controller.quorum.voters=%d@%s:%d", nodeID, loopbackHost, p.controllerPort),
		"listeners=" + listeners + "," + listener("CONTROLLER", p.controllerPort),
		"advertised.listeners=" + brokers,
		"listener.security.protocol.map=CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name=BROKERS",
		"controller.listener.names=CONTROLLER",
		// In a properties file a backslash begins an escape.
		"log.dirs=" + strings.ReplaceAll(data, `\`, `\\`),

		fmt.Sprintf("num.partitions=%d", defaultPartitions),
		"auto.create.topics.enable=true",
		// A producer's clock may have skipped ahead.
		"log.message.timestamp.after.max.ms=9223372036854775807",
		"offsets.topic.num.partitions=1", "offsets.topic.replication.factor=1",
		"transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
		"share.coordinator.state.topic.num.partitions=1", "share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		// The broker looks for timed-out transactions at this interval. The default is 10 s.
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
		// A short session timeout lets a test replace a dead consumer quickly.
		"group.min.session.timeout.ms=100",
		"group.initial.rebalance.delay.ms=0", "group.streams.initial.rebalance.delay.ms=0",
		// In the newer kinds of group, the broker sets the heartbeat interval, and a member learns of its partitions
		// only from a heartbeat. With the defaults, each step of a rebalance would take five seconds. The session
		// timeout stays at 45 s, so that a busy machine does not cost a living member its place.
		"group.consumer.heartbeat.interval.ms=100", "group.consumer.min.heartbeat.interval.ms=100", "group.consumer.assignment.interval.ms=0",
		"group.share.heartbeat.interval.ms=100", "group.share.min.heartbeat.interval.ms=100", "group.share.assignment.interval.ms=0",
		"group.streams.heartbeat.interval.ms=100", "group.streams.min.heartbeat.interval.ms=100", "group.streams.assignment.interval.ms=0",
		// After a restart, the new broker must wait until the session of the killed broker has timed out. The
		// default timeout is 9 s. See also longSessionTimeoutSetting.
		"broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=200",

		"num.network.threads=1", "num.io.threads=2", "background.threads=2", "num.recovery.threads.per.data.dir=1",
		"group.coordinator.threads=1", "share.coordinator.threads=1",
		"log.cleaner.enable=false", // the cleaner's buffer alone takes 128 MiB
		"log.index.size.max.bytes=1048576",
	}, "\n") + "\n"
}
