package sqsbroker

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"net/http"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/sqswire"
)

// sqsError is an error that the gateway gives in place of the emulator.
type sqsError struct {
	code, message string
	// jsonType is the error's name in the JSON protocol.
	jsonType      string
	isSenderFault bool
}

func invalidParameter(message string) sqsError {
	return sqsError{invalidParameterErrorCode, message, "com.amazon.coral.service#InvalidParameterValueException", true}
}

// errorOfRefusal returns the error with which SQS answers in a refuse fault, or for a poison event.
func errorOfRefusal(with faults.Refusal) sqsError {
	switch with {
	case brokers.Throttling:
		return sqsError{"RequestThrottled", "The request was denied due to request throttling.", "com.amazonaws.sqs#RequestThrottled", true}
	case brokers.TooLarge:
		return invalidParameter("One or more parameters are invalid. Reason: Message must be shorter than 1024 bytes.")
	}
	return sqsError{code: refusedEntryErrorCode, message: "We encountered an internal error. Please try again."}
}

// response returns the response to a request that fails as a whole, through a fault of its sender.
func (e sqsError) response(inJSON bool) *httpResponse {
	response := emptySuccessResponse("", inJSON)
	response.status = http.StatusBadRequest
	if inJSON {
		response.header.Set("X-Amzn-Query-Error", e.code+";Sender")
		response.body, _ = json.Marshal(map[string]string{"__type": e.jsonType, "message": e.message}) // strings always marshal
		return response
	}
	const form = `<ErrorResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><Error><Type>Sender</Type><Code>%s</Code><Message>%s</Message></Error>` +
		`<RequestId>00000000-0000-0000-0000-000000000000</RequestId></ErrorResponse>`
	response.body = fmt.Appendf(nil, form, e.code, html.EscapeString(e.message))
	return response
}

// forwardWithRefusals forwards what a proxy has not refused of a call, and answers the rest with errors.
func (d *gateway) forwardWithRefusals(ctx context.Context, c *apiCall, r *http.Request, body []byte, refusals sqswire.Refusals) (*httpResponse, error) {
	if whole := refusals[""]; whole != "" {
		return errorOfRefusal(whole).response(isJSON(body)), nil
	}
	errorsByID := map[string]sqsError{}
	for id, with := range refusals {
		errorsByID[id] = errorOfRefusal(with)
	}
	return d.forwardPartialBatch(ctx, c, r, body, errorsByID)
}
