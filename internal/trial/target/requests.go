package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/grpccall"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// appRequests holds the requests that place an order. It also holds the values, such as a login token, that the
// app has returned during the setup and for each customer.
type appRequests struct {
	manifestDir string
	setupSteps  []targets.SetupStep
	grpc        grpccall.Caller

	mu                    sync.Mutex
	place, abort          []request // both are empty if the app takes its orders on its standard input
	savedBySetup          map[string]string
	requestsByOperation   map[string][]request
	valuesByOrder         map[string]orderValues
	savedValuesByCustomer map[string]map[string]string // the values saved from the responses to each customer's registration requests
}

// request is a request that the manifest defines, together with the reader that extracts values from the response.
type request struct {
	targets.Request
	responseReader *manifest.ResponseReader
	// isSuccessStatus reports whether a status means success.
	isSuccessStatus func(status int) bool
}

func (r request) isSentToPort() bool {
	return r.Kind() == manifest.RequestHTTP || r.Kind() == manifest.RequestGRPC
}

// wantsLogin reports whether the status says that the app does not know the caller, or does not let the caller in.
func (r request) wantsLogin(status int) bool {
	if r.Kind() == manifest.RequestGRPC {
		return isGRPCLoginCode(status)
	}
	return r.Kind() == manifest.RequestHTTP && (status == http.StatusUnauthorized || status == http.StatusForbidden)
}

// promisesNoCommit reports whether only the database can show that a request with this accepted status has worked. After a 202, the
// app commits later. A form redirects after an error too, often to the same page, unless the key success says otherwise.
func (r request) promisesNoCommit(status int) bool {
	isRedirect := status/100 == 3 && r.Success == ""
	return r.Kind() == manifest.RequestHTTP && (status == http.StatusAccepted || isRedirect)
}

// newAppRequests compiles the app's requests from the manifest.
func newAppRequests(app targets.App) (*appRequests, error) {
	place, placeErr := compileRequests("app.place", app.Place, func(i, status int) bool { return app.Place[i].Accepts(status) })
	abortBy := slices.Clone(app.AbortBy)
	if last := len(abortBy) - 1; last >= 0 { // this request is meant to fail, so errors in its body are expected
		abortBy[last].Success = cmp.Or(abortBy[last].Success, manifest.SuccessByStatus)
	}
	abort, abortErr := compileRequests("app.abort", abortBy, app.AbortAccepts)
	return &appRequests{
		place: place, abort: abort, savedBySetup: map[string]string{}, savedValuesByCustomer: map[string]map[string]string{}, valuesByOrder: map[string]orderValues{},
	}, errors.Join(placeErr, abortErr)
}

func compileRequests(key string, list []targets.Request, accepts func(i, status int) bool) (out []request, err error) {
	for i, r := range list {
		reader, err := manifest.CompileSave(r)
		if err != nil {
			return nil, &TargetError{Stage: StageManifest, What: fmt.Sprintf("%s[%d].%v", key, i, err)}
		}
		out = append(out, request{Request: r, responseReader: reader, isSuccessStatus: func(status int) bool { return accepts(i, status) }})
	}
	return out, nil
}

// UsePlace replaces the manifest's app.place for all later calls, also for those to an app that is running. The
// customers are registered again.
func (g *Group) UsePlace(requests []targets.Request) error {
	h := g.requests
	if !h.placesOrders() { // an app that reads its orders from a pipe has only one way
		return nil
	}
	next, err := newAppRequests(targets.App{Place: slices.Clone(requests)})
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.place = next.place
	clear(h.savedValuesByCustomer)
	return nil
}

// SendSetupRequest sends one request that belongs to no order. The values that it saves are available to all later
// requests. If the request fails, the answer has a TargetError.
func (g *Group) SendSetupRequest(ctx context.Context, app *Instance, r targets.Request) Answer {
	return g.sendStep(ctx, app, targets.SetupStep{Request: r}, false)
}

// SendSetupStep is like [Group.SendSetupRequest], but the step may name another process than the app. Its command runs in that
// process's image, if there is one that has the program.
func (g *Group) SendSetupStep(ctx context.Context, app *Instance, step targets.SetupStep) Answer {
	return g.sendStep(ctx, app, step, !strings.HasPrefix(step.Role, manifest.ServiceKey("")))
}

func (g *Group) sendStep(ctx context.Context, app *Instance, step targets.SetupStep, prefersImage bool) Answer {
	r := step.Request
	reader, err := manifest.CompileSave(r)
	if err != nil {
		return Answer{Outcome: properties.Failed, Reason: err.Error(), TargetError: &TargetError{Stage: StageManifest, What: err.Error()}}
	}
	h := g.requests
	e := exchange{request: request{r, reader, r.Accepts}, app: h, instance: app, addresses: manifest.WithSharedBroker(app.Addresses), dial: app.dial, prefersImage: prefersImage}
	e.addresses.Saved = g.SetupValues()
	if e = e.toRecipientOf(step); step.Role != "" || step.Port != 0 {
		e.awaitListener(ctx)
	}
	a := e.send(ctx)
	if failed := a.TargetError; failed != nil && strings.HasPrefix(step.Role, manifest.ServiceKey("")) {
		a.TargetError = &TargetError{Stage: StageSetup, What: step.Role + " " + failed.What, Mend: failed.Mend} // the app's log would mislead
	}
	if a.Outcome != properties.OK {
		return a
	}
	saved, failed := e.readSaved(a.Response)
	if failed != nil {
		return *failed
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.Copy(h.savedBySetup, saved)
	return a
}

// SetupValues returns a copy of the values that [Group.SendSetupRequest] has saved.
func (g *Group) SetupValues() map[string]string {
	g.requests.mu.Lock()
	defer g.requests.mu.Unlock()
	return maps.Clone(g.requests.savedBySetup)
}

// placesOrders reports whether the app takes its orders by requests.
func (h *appRequests) placesOrders() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.place) > 0
}

// requestsForOperation returns the requests of an operation, in order.
func (h *appRequests) requestsForOperation(op string) []request {
	h.mu.Lock()
	defer h.mu.Unlock()
	if list, isOperation := h.requestsByOperation[op]; isOperation {
		return list
	}
	list := h.place
	if op == history.OpAbort {
		list = h.abort
	}
	return slices.DeleteFunc(slices.Clone(list), func(r request) bool { return r.ForCustomer() != (op == OpRegisterCustomer) })
}

func (h *appRequests) needsCustomerRegistration(customer string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.place, request.ForCustomer) && h.savedValuesByCustomer[customer] == nil
}

// savedValuesFor returns a copy of the values that were saved during the setup and for the customer.
func (h *appRequests) savedValuesFor(customer string) map[string]string {
	h.mu.Lock()
	defer h.mu.Unlock()
	values := maps.Clone(h.savedBySetup)
	maps.Copy(values, h.savedValuesByCustomer[customer])
	return values
}

func (h *appRequests) saveValuesOfCustomer(customer string, values map[string]string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.savedValuesByCustomer[customer] = values
}

// forgetCustomer deletes the customer's saved values. The customer is then registered with the app again before
// the next order.
func (h *appRequests) forgetCustomer(customer string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.savedValuesByCustomer, customer)
}
