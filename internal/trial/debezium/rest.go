package debezium

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
)

const (
	retryInterval = 200 * time.Millisecond
	// statusTimeout limits the wait for a failure's reason. A worker that is cut off from Kafka cannot report one.
	statusTimeout = 10 * time.Second
	maxBodyBytes  = 1 << 20
)

var errInvalidConnector = errors.New("the worker refuses the connector")

// restClient calls a worker's REST API about one connector.
type restClient struct {
	client                 *http.Client
	baseURL, connectorPath string
}

func newRESTClient(addr, connectorName string) restClient {
	// This transport ignores the proxy settings of the environment.
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	return restClient{client, "http://" + addr, "/connectors/" + url.PathEscape(connectorName)}
}

func pause(ctx context.Context) error { return wait.Sleep(ctx, retryInterval) }

func (c restClient) call(ctx context.Context, method, path string, body []byte) (status int, answer []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.baseURL+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = response.Body.Close() }()
	answer, err = io.ReadAll(io.LimitReader(response.Body, maxBodyBytes))
	return response.StatusCode, answer, err
}

// deploy waits until the worker has started, and then creates the connector.
func (c restClient) deploy(ctx context.Context, settings map[string]string) error {
	for {
		if status, _, _ := c.call(ctx, http.MethodGet, "/health", nil); status == http.StatusOK {
			break
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
	body, _ := json.Marshal(settings) // a map of strings always has a JSON form
	status, answer, err := c.call(ctx, http.MethodPut, c.connectorPath+"/config", body)
	if err != nil || status/100 == 2 {
		return err
	}
	var refusal struct{ Message string }
	_ = json.Unmarshal(answer, &refusal) // an answer of another form is shown as it is
	reason := strings.Join(strings.Fields(cmp.Or(refusal.Message, string(answer))), " ")
	if status == http.StatusBadRequest {
		return fmt.Errorf("%w: %s", errInvalidConnector, reason)
	}
	return fmt.Errorf("status %d: %s", status, reason)
}

// hasStoredOffset reports whether Kafka holds an offset of the connector from the time after its snapshot.
func (c restClient) hasStoredOffset(ctx context.Context) bool {
	var stored struct {
		Offsets []struct {
			Offset struct {
				Snapshot    any
				IsCompleted bool `json:"snapshot_completed"`
			}
		}
	}
	_, answer, err := c.call(ctx, http.MethodGet, c.connectorPath+"/offsets", nil)
	if err != nil || json.Unmarshal(answer, &stored) != nil || len(stored.Offsets) == 0 {
		return false
	}
	return stored.Offsets[0].Offset.Snapshot == nil || stored.Offsets[0].Offset.IsCompleted
}

// remove deletes the connector. A worker answers with a conflict while it rebalances.
func (c restClient) remove(ctx context.Context) error {
	for {
		switch status, answer, err := c.call(ctx, http.MethodDelete, c.connectorPath, nil); {
		case err != nil:
			return fmt.Errorf("remove the connector: %w", err)
		case status/100 == 2:
			return nil
		case status != http.StatusConflict:
			return fmt.Errorf("remove the connector: status %d: %s", status, answer)
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// describeFailure returns the exceptions that the worker reports for the connector or its task, in one line.
func (c restClient) describeFailure(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	for {
		type part struct{ State, Trace string }
		var status struct {
			Connector part
			Tasks     []part
		}
		if _, answer, err := c.call(ctx, http.MethodGet, c.connectorPath+"/status", nil); err == nil && json.Unmarshal(answer, &status) == nil {
			for _, p := range append(status.Tasks, status.Connector) {
				if p.State == "FAILED" {
					return withoutFrames(p.Trace)
				}
			}
		}
		if pause(ctx) != nil {
			return "the worker's log has the reason"
		}
	}
}

// withoutFrames returns the exceptions of a Java stack trace in one line.
func withoutFrames(trace string) string {
	var words []string
	for line := range strings.Lines(trace) {
		if !strings.HasPrefix(line, "\t") {
			words = append(words, strings.Fields(line)...)
		}
	}
	return strings.Join(words, " ")
}
