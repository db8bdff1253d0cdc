package sqswire

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"unicode"
)

const (
	sendAction             = "SendMessage"
	deleteAction           = "DeleteMessage"
	changeVisibilityAction = "ChangeMessageVisibility"
	receiveAction          = "ReceiveMessage"
	batchSuffix            = "Batch"

	// maxActionLength is a limit that the name of every SQS API action fits in.
	maxActionLength = 64
	// maxBatchEntries and maxAttributes are safely above the SQS limits of 10 entries per batch and 10 attributes per
	// message.
	maxBatchEntries = 100
	maxAttributes   = 100
)

// request is a decoded SQS request in the JSON protocol or the query protocol.
type request struct {
	action    string
	queueName string // the queue's name
	// entries holds the entries of a batch request, or a single entry for any other request. It is empty if the
	// request body could not be decoded.
	entries []requestEntry
}

// requestEntry holds the parameters for one message of a request. A batch request has several entries.
type requestEntry struct {
	ID                string `json:"Id"` // set only in a batch
	MessageBody       string
	MessageGroupID    string `json:"MessageGroupId"`
	MessageAttributes map[string]messageAttribute
	ReceiptHandle     string
	VisibilityTimeout int
}

// messageAttribute is the value of a message attribute.
type messageAttribute struct {
	StringValue string
	BinaryValue []byte
}

func attributesToHeader(attributes map[string]messageAttribute) map[string][]string {
	if len(attributes) == 0 {
		return nil
	}
	h := make(map[string][]string, len(attributes))
	for name, a := range attributes {
		text := a.StringValue
		if a.BinaryValue != nil {
			text = string(a.BinaryValue)
		}
		h[name] = []string{text}
	}
	return h
}

// parseRequest decodes a request. The body may be truncated.
func parseRequest(h *http.Request, body []byte, whole bool) request {
	if _, action, isJSON := strings.Cut(h.Header.Get("X-Amz-Target"), "."); isJSON {
		return requestFromJSON(action, body, whole)
	}
	// ParseQuery skips the fields that it cannot read.
	form, _ := url.ParseQuery(string(body))
	if form.Get("Action") == "" {
		form = h.URL.Query()
	}
	return requestFromForm(form, h.URL.Path, whole)
}

func requestFromJSON(action string, body []byte, whole bool) request {
	r := request{action: action}
	var decoded struct {
		QueueURL  string `json:"QueueUrl"`
		QueueName string
		Entries   []requestEntry
	}
	if !whole || json.Unmarshal(body, &decoded) != nil {
		return r
	}
	r.queueName = queueNameOf(decoded.QueueURL, decoded.QueueName)
	if strings.HasSuffix(action, batchSuffix) {
		r.entries = decoded.Entries
		return r
	}
	var alone requestEntry
	switch action {
	case sendAction, deleteAction, changeVisibilityAction:
		if json.Unmarshal(body, &alone) != nil {
			return r
		}
	}
	alone.ID = ""
	r.entries = []requestEntry{alone}
	return r
}

func requestFromForm(form url.Values, where string, whole bool) request {
	r := request{action: form.Get("Action"), queueName: queueNameOf(form.Get("QueueUrl"), form.Get("QueueName"))}
	if r.queueName == "" {
		r.queueName = queueNameOf(where, "")
	}
	switch {
	case !whole:
	case strings.HasSuffix(r.action, batchSuffix):
		for i := 1; i <= maxBatchEntries; i++ {
			at := r.action + "RequestEntry." + strconv.Itoa(i) + "."
			if !form.Has(at + "Id") {
				break
			}
			r.entries = append(r.entries, entryFromForm(form, at))
		}
	default:
		alone := entryFromForm(form, "")
		alone.ID = ""
		r.entries = []requestEntry{alone}
	}
	return r
}

func entryFromForm(form url.Values, at string) requestEntry {
	e := requestEntry{
		ID: form.Get(at + "Id"), MessageBody: form.Get(at + "MessageBody"), MessageGroupID: form.Get(at + "MessageGroupId"),
		ReceiptHandle: form.Get(at + "ReceiptHandle"),
	}
	e.VisibilityTimeout, _ = strconv.Atoi(form.Get(at + "VisibilityTimeout")) // the server refuses a missing or invalid number
	for i := 1; i <= maxAttributes; i++ {
		one := at + "MessageAttribute." + strconv.Itoa(i) + "."
		name := form.Get(one + "Name")
		if name == "" {
			break
		}
		a := messageAttribute{StringValue: form.Get(one + "Value.StringValue")}
		if packed := form.Get(one + "Value.BinaryValue"); packed != "" {
			a.BinaryValue, _ = base64.StdEncoding.DecodeString(packed)
		}
		if e.MessageAttributes == nil {
			e.MessageAttributes = map[string]messageAttribute{}
		}
		e.MessageAttributes[name] = a
	}
	return e
}

// queueNameOf returns a queue's name: the last part of its URL, or the given name if there is no URL.
func queueNameOf(address, name string) string {
	if address == "" {
		return name
	}
	if u, err := url.Parse(address); err == nil {
		address = u.Path
	}
	if name = path.Base(address); name == "/" || name == "." {
		return ""
	}
	return name
}

// labelOf returns the label of a request, such as "publish" or "api create queue".
func labelOf(r request) string {
	switch strings.TrimSuffix(r.action, batchSuffix) {
	case sendAction:
		return publishLabel
	case deleteAction:
		return ackLabel
	case receiveAction:
		return pullLabel
	case changeVisibilityAction:
		if len(r.entries) > 0 && r.entries[0].VisibilityTimeout == 0 {
			return nackLabel
		}
	}
	return "api " + splitActionName(r.action)
}

// splitActionName turns CreateQueue into "create queue". It returns "other" for a text that cannot be an action.
func splitActionName(action string) string {
	if action == "" || len(action) > maxActionLength {
		return "other"
	}
	var b strings.Builder
	for i, r := range action {
		switch {
		case r > unicode.MaxASCII || !unicode.IsLetter(r):
			return "other"
		case unicode.IsUpper(r) && i > 0:
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
