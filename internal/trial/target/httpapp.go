package target

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// httpApp holds the HTTP requests that place an order. It also holds the values, such as a login token, that the
// app has returned for each customer.
type httpApp struct {
	placeRequests, abortRequests []httpRequest
	hasRegistrationRequest       bool // true if the manifest has a request that is sent only before a customer's first order

	mu                    sync.Mutex
	savedValuesByCustomer map[string]map[string]string // the values saved from the responses to each customer's registration requests
}

// httpRequest is an HTTP request that the manifest defines, together with the reader that extracts values from the
// response.
type httpRequest struct {
	targets.Request
	responseReader *manifest.ResponseReader
	// isSuccessStatus reports whether a status means success.
	isSuccessStatus func(status int) bool
}

// newHTTPApp compiles the app's HTTP requests from the manifest. The result is nil if the app does not take orders
// by HTTP.
func newHTTPApp(app targets.App) (*httpApp, error) {
	if len(app.Place) == 0 {
		return nil, nil
	}
	h := &httpApp{savedValuesByCustomer: map[string]map[string]string{}}
	compile := func(key string, list []targets.Request, accepts func(i, status int) bool) (out []httpRequest, err error) {
		for i, r := range list {
			reader, err := manifest.CompileSave(r)
			if err != nil {
				return nil, &TargetError{Stage: StageManifest, What: fmt.Sprintf("%s[%d].%v", key, i, err)}
			}
			out = append(out, httpRequest{Request: r, responseReader: reader, isSuccessStatus: func(status int) bool { return accepts(i, status) }})
			h.hasRegistrationRequest = h.hasRegistrationRequest || r.ForCustomer()
		}
		return out, nil
	}
	var err error
	if h.placeRequests, err = compile("app.place", app.Place, func(i, status int) bool { return app.Place[i].Accepts(status) }); err != nil {
		return nil, err
	}
	if h.abortRequests, err = compile("app.abort", app.AbortBy, app.AbortAccepts); err != nil {
		return nil, err
	}
	return h, nil
}

// requestsForOperation returns the requests of an operation, in order.
func (h *httpApp) requestsForOperation(op string) []httpRequest {
	list := h.placeRequests
	if op == history.OpAbort {
		list = h.abortRequests
	}
	return slices.DeleteFunc(slices.Clone(list), func(r httpRequest) bool { return r.ForCustomer() != (op == OpRegisterCustomer) })
}

func (h *httpApp) needsCustomerRegistration(customer string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hasRegistrationRequest && h.savedValuesByCustomer[customer] == nil
}

// savedValuesOfCustomer returns a copy of the values that were saved for the customer.
func (h *httpApp) savedValuesOfCustomer(customer string) map[string]string {
	h.mu.Lock()
	defer h.mu.Unlock()
	vars := map[string]string{}
	maps.Copy(vars, h.savedValuesByCustomer[customer])
	return vars
}

func (h *httpApp) saveValuesOfCustomer(customer string, vars map[string]string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.savedValuesByCustomer[customer] = vars
}

// forgetCustomerIfUnauthorized deletes the customer's saved values after the status 401 or 403. The customer is
// then registered with the app again before the next order.
func (h *httpApp) forgetCustomerIfUnauthorized(customer string, status int) {
	if status != http.StatusUnauthorized && status != http.StatusForbidden {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.savedValuesByCustomer, customer)
}
