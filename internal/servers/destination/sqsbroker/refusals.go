package sqsbroker

import (
	"bytes"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const (
	// invalidReceiptErrorCode is the emulator's error code for a receipt handle that it does not accept. SQS has the
	// same code for an expired handle in a batch, but invalidParameterErrorCode for a single request.
	invalidReceiptErrorCode   = "ReceiptHandleIsInvalid"
	invalidParameterErrorCode = "InvalidParameterValue"
	expiredReceiptMessage     = "The receipt handle has expired"
)

// failedEntryPattern matches a failed batch entry in the query protocol, and captures its id.
var failedEntryPattern = regexp.MustCompile(`(?s)<BatchResultErrorEntry>.*?<Id>(.*?)</Id>.*?</BatchResultErrorEntry>`)

// expiredReceiptResponse returns the response of SQS to a DeleteMessage request with an expired handle.
func expiredReceiptResponse(handle string, inJSON bool) *httpResponse {
	message := fmt.Sprintf("Value %s for parameter ReceiptHandle is invalid. Reason: %s.", handle, expiredReceiptMessage)
	return invalidParameter(message).response(inJSON)
}

// spoilHandles changes the given receipt handles in a batch, so that the emulator refuses their entries and carries
// out the others.
func spoilHandles(body []byte, handles []string) []byte {
	if len(handles) == 0 {
		return body
	}
	const suffix = "-expired"
	return editRequest(body, func(decoded map[string]any) {
		entries, _ := decoded["Entries"].([]any)
		for _, e := range entries {
			entry, _ := e.(map[string]any)
			if handle, _ := entry["ReceiptHandle"].(string); slices.Contains(handles, handle) {
				entry["ReceiptHandle"] = handle + suffix
			}
		}
	}, func(form url.Values) {
		for name := range form {
			if strings.HasSuffix(name, ".ReceiptHandle") && slices.Contains(handles, form.Get(name)) {
				form.Set(name, form.Get(name)+suffix)
			}
		}
	})
}

// correctRefusals rewrites the emulator's refusals of receipt handles. An accepted handle gets a success instead,
// and an expired handle gets the message of SQS.
func correctRefusals(c *apiCall, response *httpResponse, expired, accepted []string) (err error) {
	if !bytes.Contains(response.body, []byte(invalidReceiptErrorCode)) {
		return nil
	}
	isAmong := func(handles []string, id string) bool {
		return slices.ContainsFunc(c.entries(), func(i requestEntry) bool { return i.ID == id && slices.Contains(handles, i.ReceiptHandle) })
	}
	switch {
	case c.isBatch && isJSON(response.body):
		response.body, err = editJSON(response.body, func(decoded map[string]any) {
			failed, _ := decoded["Failed"].([]any)
			successful, _ := decoded["Successful"].([]any)
			decoded["Failed"] = slices.DeleteFunc(failed, func(e any) bool {
				entry, _ := e.(map[string]any)
				switch id, _ := entry["Id"].(string); {
				case isAmong(expired, id):
					entry["Message"] = expiredReceiptMessage
				case isAmong(accepted, id):
					successful = append(successful, map[string]any{"Id": id})
					decoded["Successful"] = successful
					return true
				}
				return false
			})
		})
	case c.isBatch:
		response.body = failedEntryPattern.ReplaceAllFunc(response.body, func(entry []byte) []byte {
			switch id := string(failedEntryPattern.FindSubmatch(entry)[1]); {
			case isAmong(expired, html.UnescapeString(id)):
				return fmt.Appendf(nil, "<BatchResultErrorEntry><Id>%s</Id><SenderFault>true</SenderFault><Code>%s</Code><Message>%s</Message></BatchResultErrorEntry>",
					id, invalidReceiptErrorCode, expiredReceiptMessage)
			case isAmong(accepted, html.UnescapeString(id)):
				return fmt.Appendf(nil, "<%[1]sBatchResultEntry><Id>%[2]s</Id></%[1]sBatchResultEntry>", c.action, id)
			}
			return entry
		})
	case isAmong(accepted, c.ID):
		*response = *emptySuccessResponse(c.action, isJSON(response.body))
	}
	return err
}
