package target

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// sendWithLogin sends a request. If the app wants a login, it repeats the one that the request relies on, and then the request.
func (e exchange) sendWithLogin(ctx context.Context, op string) Answer {
	a := e.send(ctx)
	// An app may forbid an operation, such as a repeated one, to a caller whom it knows.
	mayBeForbidden := op != history.OpPlace && a.Response.Status == http.StatusForbidden
	if a.Outcome == properties.OK || !e.wantsLogin(a.Response.Status) || mayBeForbidden {
		return a
	}
	if !e.repeatLoginOfCustomer(ctx, op) && !e.repeatLoginOfSetup(ctx) {
		return a
	}
	return e.send(ctx)
}

func (e exchange) repeatLoginOfCustomer(ctx context.Context, op string) (isLoggedIn bool) {
	if op == OpRegisterCustomer { // that login is new
		return false
	}
	for _, r := range slices.Backward(e.app.requestsForOperation(OpRegisterCustomer)) {
		if e.takesCredentialFrom(r.Request) {
			return e.logIn(ctx, r, func(saved map[string]string) {
				if values := e.app.savedValuesByCustomer[e.addresses.Customer]; values != nil {
					maps.Copy(values, saved)
				}
			})
		}
	}
	return false
}

func (e exchange) repeatLoginOfSetup(ctx context.Context) (isLoggedIn bool) {
	for _, step := range slices.Backward(e.app.setupSteps) {
		if step.SQL != "" || !e.takesCredentialFrom(step.Request) {
			continue
		}
		reader, err := manifest.CompileSave(step.Request)
		e.addresses.Order, e.addresses.Customer = "", ""
		return err == nil && e.toRecipientOf(step).logIn(ctx, request{step.Request, reader, step.Accepts}, func(saved map[string]string) {
			// Each customer has a copy of the setup's values, unless a request of its own has replaced one.
			for _, values := range e.app.savedValuesByCustomer {
				maps.DeleteFunc(values, func(name, value string) bool { return value == e.app.savedBySetup[name] })
			}
			maps.Copy(e.app.savedBySetup, saved)
		})
	}
	return false
}

// takesCredentialFrom reports whether a header such as Authorization or Cookie has a value that the other request saves. To repeat
// any other request could create something a second time.
func (e exchange) takesCredentialFrom(other targets.Request) bool {
	for header, template := range e.Headers {
		for _, name := range manifest.SavedNamesIn(template) {
			if _, isSaved := other.Save[name]; isSaved && credentialPattern.MatchString(header+"=x") {
				return true
			}
		}
	}
	return false
}

// logIn sends a login, and gives its values to the current call. It calls keep under the lock, to store them for later calls.
func (e exchange) logIn(ctx context.Context, login request, keep func(saved map[string]string)) (isLoggedIn bool) {
	e.request = login
	a := e.send(ctx)
	if a.Outcome != properties.OK {
		return false
	}
	saved, failed := e.readSaved(a.Response)
	if failed != nil {
		return false
	}
	maps.Copy(e.addresses.Saved, saved)
	e.app.mu.Lock()
	defer e.app.mu.Unlock()
	keep(saved)
	return true
}
