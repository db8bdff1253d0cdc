package rabbitbroker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"
)

const (
	// apiTimeout limits one request to the management API.
	apiTimeout = 30 * time.Second
	// maxResponseBytes limits how much of a response is read.
	maxResponseBytes = 64 << 20
)

// errNotFound means that the API answered 404.
var errNotFound = errors.New("not found")

// managementAPI is a client for the HTTP API of the management plugin. The server documents that API at /api/.
type managementAPI struct {
	baseURL     *url.URL
	credentials *url.Userinfo
	client      *http.Client
	// tracingTurn is held while tracing is switched on. The server reads and rewrites its list of traced virtual hosts without
	// a lock (rabbit_trace.erl, update_config), so one of two concurrent requests could be lost.
	tracingTurn sync.Mutex
}

func newManagementAPI(base *url.URL, user *url.Userinfo) *managementAPI {
	return &managementAPI{baseURL: base, credentials: user, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 4}, Timeout: apiTimeout}}
}

func (a *managementAPI) close() { a.client.CloseIdleConnections() }

// do sends a request to the management API. The path is relative to /api/ and must already be escaped. The
// argument "in" is sent as the JSON body, and the JSON response is decoded into the argument "out". Both arguments
// may be nil.
func (a *managementAPI) do(ctx context.Context, method, path string, in, out any) error {
	var body io.Reader = http.NoBody
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return fmt.Errorf("ask the broker's management API: %w", err)
		}
		body = bytes.NewReader(text)
	}
	where := strings.TrimSuffix(a.baseURL.String(), "/") + "/api/" + path
	request, err := http.NewRequestWithContext(ctx, method, where, body)
	if err != nil {
		return fmt.Errorf("ask the broker's management API: %w", err)
	}
	request.Header.Set("Content-Type", "application/json")
	password, _ := a.credentials.Password()
	request.SetBasicAuth(a.credentials.Username(), password)
	answer, err := a.client.Do(request)
	if err != nil {
		return fmt.Errorf("ask the broker's management API: %w", err)
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxResponseBytes))
	switch {
	case err != nil:
		return fmt.Errorf("read the answer of the broker's management API: %w", err)
	case answer.StatusCode == http.StatusNotFound:
		return fmt.Errorf("%s %s: %w", method, where, errNotFound)
	case answer.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s %s: the broker's management API answers %s: %.200q", method, where, answer.Status, text)
	case out == nil:
		return nil
	}
	if err := json.Unmarshal(text, out); err != nil {
		return fmt.Errorf("read the answer of the broker's management API to %s: %w", path, err)
	}
	return nil
}

// version returns the server's version.
func (a *managementAPI) version(ctx context.Context) (string, error) {
	var overview struct {
		Version string `json:"rabbitmq_version"`
	}
	err := a.do(ctx, http.MethodGet, "overview?disable_stats=true", nil, &overview)
	return overview.Version, err
}

// createVhost creates a virtual host with message tracing switched on, and gives the harness's user access to it.
func (a *managementAPI) createVhost(ctx context.Context, name string) error {
	if err := a.enableTracing(ctx, name); err != nil {
		return err
	}
	all := map[string]string{"configure": ".*", "write": ".*", "read": ".*"}
	return a.do(ctx, http.MethodPut, "permissions/"+url.PathEscape(name)+"/"+url.PathEscape(a.credentials.Username()), all, nil)
}

// enableTracing switches on RabbitMQ's message tracing (the firehose) for a virtual host. It creates the virtual
// host if it does not exist.
func (a *managementAPI) enableTracing(ctx context.Context, name string) error {
	a.tracingTurn.Lock()
	defer a.tracingTurn.Unlock()
	return a.do(ctx, http.MethodPut, "vhosts/"+url.PathEscape(name), map[string]bool{"tracing": true}, nil)
}

// dropVhost removes a virtual host with all its contents, if it exists.
func (a *managementAPI) dropVhost(ctx context.Context, name string) error {
	if err := a.do(ctx, http.MethodDelete, "vhosts/"+url.PathEscape(name), nil, nil); !errors.Is(err, errNotFound) {
		return err
	}
	return nil
}

// queue is the API's description of a queue.
type queue struct {
	Name         string `json:"name"`
	Type         string `json:"type"`
	Durable      bool   `json:"durable"`
	Exclusive    bool   `json:"exclusive"`
	AutoDelete   bool   `json:"auto_delete"`
	ReadyCount   *int   `json:"messages_ready"` // nil for a stream, and for a queue that is down
	UnackedCount *int   `json:"messages_unacknowledged"`
	// Arguments holds the arguments that the queue was declared with. Policy is the name of the policy that
	// applies to the queue.
	Arguments map[string]any `json:"arguments"`
	Policy    string         `json:"policy"`
}

// listQueues lists the queues of a virtual host. The request disables the server's cached statistics, because they
// are several seconds old. The server then asks each classic queue directly (rabbit_mgmt_wm_queues.erl,
// queues_with_totals).
func (a *managementAPI) listQueues(ctx context.Context, vhost string) ([]queue, error) {
	var list []queue
	err := a.do(ctx, http.MethodGet, "queues/"+url.PathEscape(vhost)+"?disable_stats=true&enable_queue_totals=true", nil, &list)
	return list, err
}

// policy is a RabbitMQ policy. It adds settings to each queue whose name matches the pattern.
type policy struct {
	Name       string         `json:"name,omitempty"`
	Pattern    string         `json:"pattern"`
	ApplyTo    string         `json:"apply-to"`
	Definition map[string]any `json:"definition"`
}

func (a *managementAPI) listPolicies(ctx context.Context, vhost string) ([]policy, error) {
	var list []policy
	err := a.do(ctx, http.MethodGet, "policies/"+url.PathEscape(vhost), nil, &list)
	return list, err
}

func (a *managementAPI) setPolicy(ctx context.Context, vhost, name string, p policy) error {
	return a.do(ctx, http.MethodPut, "policies/"+url.PathEscape(vhost)+"/"+url.PathEscape(name), p, nil)
}

// binding is a route from an exchange to a queue or to another exchange.
type binding struct {
	Source          string `json:"source"`
	Destination     string `json:"destination"`
	DestinationType string `json:"destination_type"`
	RoutingKey      string `json:"routing_key"`
}

// exchange is the API's description of an exchange.
type exchange struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// listExchangesAndBindings returns the exchanges and bindings of a virtual host.
func (a *managementAPI) listExchangesAndBindings(ctx context.Context, vhost string) (exchanges []exchange, bindings []binding, err error) {
	if err := a.do(ctx, http.MethodGet, "exchanges/"+url.PathEscape(vhost)+"?disable_stats=true", nil, &exchanges); err != nil {
		return nil, nil, err
	}
	err = a.do(ctx, http.MethodGet, "bindings/"+url.PathEscape(vhost), nil, &bindings)
	return exchanges, bindings, err
}
