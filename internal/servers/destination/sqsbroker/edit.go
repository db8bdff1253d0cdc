package sqsbroker

import (
	"encoding/json"
	"fmt"
	"net/url"
)

// editRequest returns a changed copy of a request body. It calls editAsJSON for the JSON protocol and editAsForm
// for the query protocol. A body that cannot be parsed stays unchanged, so that the emulator refuses it.
func editRequest(body []byte, editAsJSON func(decoded map[string]any), editAsForm func(form url.Values)) []byte {
	if isJSON(body) {
		if changed, err := editJSON(body, editAsJSON); err == nil {
			return changed
		}
	} else if form, err := url.ParseQuery(string(body)); err == nil {
		editAsForm(form)
		return []byte(form.Encode())
	}
	return body
}

// editJSON returns a JSON object after edit has changed it.
func editJSON(body []byte, edit func(decoded map[string]any)) ([]byte, error) {
	var decoded map[string]any
	if err := json.Unmarshal(body, &decoded); err != nil {
		return nil, fmt.Errorf("read a message in JSON: %w", err)
	}
	edit(decoded)
	return json.Marshal(decoded)
}
