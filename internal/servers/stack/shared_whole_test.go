//go:build whole

package stack

import (
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestJobsShareRabbitMQUntilOneHasToEndIt(t *testing.T) {
	o := Options{BrokerKind: string(brokers.RabbitMQ), BrokerPool: &server.Pool{Dir: t.TempDir()}}
	staying, leaving := startStack(t, o), startStack(t, o)
	pid, stream := staying.Broker.LocalPID(), freshStream(t, staying.Broker)
	if leaving.Broker.LocalPID() != pid || leaving.Broker.Addr() == staying.Broker.Addr() {
		t.Fatal("the jobs do not have one server with a port for each")
	}
	if err := errors.Join(leaving.UseOwnBroker(t.Context()), leaving.Broker.Kill(), staying.UseOwnBroker(t.Context())); err != nil {
		t.Fatal(err)
	}
	if log, err := stream.Log(t.Context(), 0); err != nil || len(log.MissingSequences) > 0 || staying.Broker.LocalPID() != pid {
		t.Errorf("the other job was disturbed: %+v, %v", log, err)
	}
	if err := staying.Broker.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Log(t.Context(), 0); err != nil {
		t.Error(err)
	}
}
