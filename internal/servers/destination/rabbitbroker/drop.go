package rabbitbroker

import (
	"context"
	"fmt"
	"net/url"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Drop deletes a virtual host that a killed harness has left on an external server.
func Drop(ctx context.Context, vhost server.Resource) error {
	var r RabbitMQ
	if err := r.useExternalServer(vhost.URL); err != nil {
		return err
	}
	defer r.api.close()
	if err := r.api.dropVhost(ctx, vhost.Name); err != nil {
		return fmt.Errorf("drop the virtual host %s at %s: %w", vhost.Name, r.Addr(), err)
	}
	return nil
}

// cleanupURL returns the URL that the guard process needs to drop a virtual host. It is the server's URL plus the
// address of the management API.
func (r *RabbitMQ) cleanupURL() string {
	u := *r.serverURL
	u.Path = "/"
	u.RawQuery = url.Values{managementURLParameter: {r.api.baseURL.String()}}.Encode()
	return u.String()
}
