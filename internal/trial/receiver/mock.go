package receiver

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// MockAt returns a call that gives each request to the user's mock. A mock is not under test, so it has no link.
func MockAt(addr string, onRejection func(*broker.Message)) broker.ConsumerCall {
	return func(ctx context.Context, r *http.Request, body []byte, event *broker.Message) (answer broker.Answer, err error) {
		defer func() {
			if event != nil && (err != nil || answer.Status >= http.StatusMultipleChoices) {
				onRejection(event)
			}
		}()
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err != nil {
			return broker.Answer{}, fmt.Errorf("connect to the mock: %w", err)
		}
		defer conn.Close()
		return exchange(conn, copyRequest(r, body))
	}
}
