package e2e

import (
	"context"
	"net/http"
	"os"

	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/targets"
)

// envTelemetryURL is set only for an isolated role, so that the request never leaves the machine.
const envTelemetryURL = "TEST_TELEMETRY_URL"

// sendTelemetryAndRelay is the reference's relay, after one request whose failure it ignores.
func sendTelemetryAndRelay(ctx context.Context) error {
	if request, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv(envTelemetryURL), http.NoBody); err == nil {
		if response, err := http.DefaultClient.Do(request); err == nil {
			_ = response.Body.Close()
		}
	}
	polling, _ := builtin.Find("polling")
	return polling.Target.Go[targets.RoleRelay](ctx)
}
