package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/manifest"
)

// inContainer is the value of --postgres and --broker for a server in a container.
const inContainer = "container"

// containers adds the flags that are about servers in containers.
func (f *flags) containers(cmd *cobra.Command) {
	set := cmd.Flags()
	set.StringVar(&f.given.PostgresImage, "postgres-image", "", "run PostgreSQL in a container of `IMAGE`, as postgres:17 (default with --postgres container: postgres:16)")
	set.StringVar(&f.given.BrokerImage, "broker-image", "", "run the broker in a container of `IMAGE`, as rabbitmq:4 (default with --broker container: the official one)")
	set.StringVar(&f.given.Registry, "registry", "", "take images that name no registry from `HOST/PATH`")
	set.StringVar(&f.given.Pull, "pull", "missing", "pull images `WHEN`: missing, always or never")
}

// inContainers checks these flags, and has a server whose image is named run in a container.
func inContainers(o harness.Options) (harness.Options, error) {
	if !slices.Contains([]string{"missing", "always", "never"}, o.Pull) {
		return o, badInput("--pull %q: use missing, always or never", o.Pull)
	}
	if o.PostgresImage != "" {
		if o.Postgres != "auto" && o.Postgres != inContainer || o.PostgresBin != "" {
			return o, badInput("--postgres-image runs PostgreSQL in a container, and another server is named already: leave one of them out")
		}
		o.Postgres = inContainer
	}
	switch {
	case o.BrokerImage == "":
	case o.Broker == "auto":
		o.Broker = inContainer
	case slices.Contains(manifest.BrokerKinds(), o.Broker):
		o.Broker = inContainer + ":" + o.Broker
	case !strings.HasPrefix(o.Broker, inContainer):
		return o, badInput("--broker-image runs the broker in a container, and --broker names another one already: leave one of them out")
	}
	return o, nil
}

// whereBroker checks --broker.
func whereBroker(value string) error {
	if kind, ok := strings.CutPrefix(value, inContainer+":"); ok && !slices.Contains(manifest.BrokerKinds(), kind) {
		return badInput("--broker %s: %q is no broker: use %s", value, kind, strings.Join(manifest.BrokerKinds(), ", "))
	} else if ok {
		return nil
	}
	return where("--broker", value, append([]string{"auto", "local", inContainer}, manifest.BrokerKinds()...), []string{"nats", "amqp", "kafka", "sqs"})
}
