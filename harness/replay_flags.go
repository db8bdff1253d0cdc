package harness

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// ReplayFlags returns the arguments with which outboxtest replay gets the same kinds of server and the same clock as these
// options. They have no URL, because that may hold a password. A scenario file names the kind of its database itself.
func (o Options) ReplayFlags() (words []string) {
	add := func(flag, value string) {
		if value != "" && value != "auto" && !strings.Contains(value, "://") {
			words = append(words, "--"+flag, value)
		}
	}
	if !slices.Contains(databases.Kinds(), o.Database) {
		add("database", o.Database)
	}
	add("database-bin", o.DatabaseBin)
	add("database-image", o.DatabaseImage)
	add("postgres", o.Postgres)
	add("postgres-bin", o.PostgresBin)
	add("postgres-image", o.PostgresImage)
	if scheme, _, isURL := strings.Cut(o.Broker, "://"); isURL {
		d, _ := brokers.Find(func(d brokers.Descriptor) bool { return d.ServerURLScheme == scheme })
		o.Broker = string(d.Kind)
	}
	add("broker", o.Broker)
	add("broker-image", o.BrokerImage)
	add("registry", o.Registry)
	add("outer", outer.ChosenImage())
	if o.RealClock {
		add("clock", string(manifest.ClockReal))
	}
	return words
}
