package parts

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

// httpClient posts each event to one URL.
type httpClient struct {
	url string
	// pauseEndsAt is when the endpoint wants the next request at the earliest, or nil.
	pauseEndsAt atomic.Pointer[time.Time]
}

// statusError is an answer of the endpoint that does not acknowledge the event.
type statusError int

func (e statusError) Error() string {
	return fmt.Sprintf("the endpoint answers with %d %s", int(e), http.StatusText(int(e)))
}

// IsAboutMessage implements [refusal]. Other statuses of 4xx, such as 401, 404 and 429, can pass.
func (e statusError) IsAboutMessage() bool {
	return e == http.StatusBadRequest || e == http.StatusRequestEntityTooLarge || e == http.StatusUnprocessableEntity
}

// post returns nil only after a status of 2xx. It sends nothing while the endpoint has asked for a pause.
func (c *httpClient) post(ctx context.Context, eventID string, data []byte) error {
	if end := c.pauseEndsAt.Load(); end != nil && time.Now().Before(*end) {
		return fmt.Errorf("the endpoint has asked for a pause until %s", end.Format(time.TimeOnly))
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(data))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(EventIDHeader, eventID)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body) // this lets the client use the connection again; only the status counts
	if response.StatusCode/100 == 2 {
		return nil
	}
	if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil {
		c.pauseEndsAt.Store(new(time.Now().Add(time.Duration(seconds) * time.Second)))
	}
	return statusError(response.StatusCode)
}
