package manifest

import (
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// SuccessByStatus is the value of [Request.Success] with which the status alone decides.
const SuccessByStatus = "status"

// successRule is the compiled form of [Request.Success].
type successRule struct {
	conditions fieldrule.Conditions
	// failsOnErrorInBody is the default. A gRPC message is JSON only for the rules, so it never follows GraphQL or JSON-RPC.
	failsOnErrorInBody bool
}

func compileSuccess(r Request) (rule successRule, err error) {
	switch r.Success {
	case "":
		rule.failsOnErrorInBody = r.Kind() != RequestGRPC
	case SuccessByStatus:
	default:
		rule.conditions, err = fieldrule.CompileResponseConditions(r.Success)
	}
	return rule, err
}

// ShowsSuccess reports whether a response with an accepted status says that the request has worked. It returns an error if
// the request's success needs a body that cannot be read.
func (r *ResponseReader) ShowsSuccess(status int, header map[string][]string, body []byte) (bool, error) {
	// A user who accepts a status such as 409 expects the errors that come with it.
	if isPlainSuccess := status == 0 || status/100 == 2; r.success.failsOnErrorInBody && isPlainSuccess {
		return !ReportsError(body), nil
	}
	return r.success.conditions.Match(&fieldrule.Input{Message: Message{Header: header, Body: body}})
}

// ReportsError reports whether a body is an error of JSON-RPC or of GraphQL. Both come with the status of a success.
func ReportsError(body []byte) bool {
	var response map[string]json.RawMessage
	if json.Unmarshal(body, &response) != nil {
		return false
	}
	if failure := response["error"]; response["jsonrpc"] != nil {
		return failure != nil && string(failure) != "null"
	}
	return hasGraphQLErrors(response)
}

// hasGraphQLErrors reports whether the response has errors, and no key that GraphQL lacks. Another API may return an order
// together with a list of that name.
func hasGraphQLErrors(response map[string]json.RawMessage) bool {
	var list []map[string]any
	if json.Unmarshal(response["errors"], &list) != nil {
		return false
	}
	delete(response, "data")
	delete(response, "extensions")
	return len(list) > 0 && len(response) == 1
}
