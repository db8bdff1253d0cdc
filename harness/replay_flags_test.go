package harness

import (
	"strings"
	"testing"
)

func TestReplayFlags(t *testing.T) {
	for want, o := range map[string]Options{
		"":                                       {Database: "auto", Postgres: "postgres://ann:secret@localhost/shop", Broker: "auto", Jobs: 2},
		"--database-bin /opt/mysql --clock real": {Database: "mysql", DatabaseBin: "/opt/mysql", RealClock: true},
		"--broker rabbitmq":                      {Broker: "amqp://ann:secret@localhost"},
		"--database container:mysql --broker container --broker-image nats:2": {Database: "container:mysql", Broker: "container", BrokerImage: "nats:2"},
	} {
		if got := strings.Join(o.ReplayFlags(), " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
