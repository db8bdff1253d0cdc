package target

import (
	"context"
	"net"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// firstOrder is the token of a trial's first order, which keeps the values of the tests.
const firstOrder = "o1"

// commitTransaction uses the app's own way to the database, so that the history shows the commit as the app's.
func (e exchange) commitTransaction(ctx context.Context) error {
	in := e.instance
	port, stop, err := forwardLoopbackPort(func(ctx context.Context) (net.Conn, error) {
		return in.DialLike(ctx, isolate.Attempt{Protocol: isolate.ProtocolPostgres})
	})
	if err != nil {
		return &notSentError{why: err.Error()}
	}
	defer stop()
	client, err := engines.Dial(ctx, in.isolation.launcher.Stack.Database.URL(e.addresses.Database.Name, net.JoinHostPort("127.0.0.1", port)))
	if err != nil {
		return &notSentError{why: connectionFailureReason(err)}
	}
	defer client.Close()
	prefix := ""
	if order := e.addresses.Order; order != "" && order != firstOrder {
		prefix = order + "-"
	}
	if err = client.Begin(ctx); err == nil {
		err = manifest.TransactionOf(e.Request).Write(prefix, func(sql string) (string, error) { return client.QueryText(ctx, sql) })
	}
	if err != nil {
		return &notSentError{err.Error(), "let your tests and your service have the same tables"}
	}
	return client.Commit(ctx)
}
