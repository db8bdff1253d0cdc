package sqswire

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"strings"
)

// maxErrorTextBytes limits the length of a server's error text.
const maxErrorTextBytes = 200

// response is a decoded SQS response in the JSON protocol or the query protocol.
type response struct {
	// requestError is the error if the whole request failed.
	requestError string
	// isUndecodable is true if the body could not be decoded.
	isUndecodable bool
	// errorsByEntryID is a map from the id of a batch entry to its error text, which is empty on success.
	errorsByEntryID map[string]string
	// messageIDsByEntryID is a map from the id of a batch entry to the message id that the server assigned. A message outside a
	// batch has the key "".
	messageIDsByEntryID map[string]string
	messages            []receivedMessage
}

type receivedMessage struct {
	ReceiptHandle     string
	Body              string
	Attributes        map[string]string
	MessageAttributes map[string]messageAttribute
}

// entryResult is the outcome of one entry of a batch.
type entryResult struct {
	ID        string `json:"Id" xml:"Id"`
	MessageID string `json:"MessageId" xml:"MessageId"`
	Code      string
	Message   string
}

// errorForEntry returns the error of one batch entry, or of a request that is not a batch.
func (r response) errorForEntry(id string) string {
	if r.requestError != "" || id == "" || id == undecodedBatchID {
		return r.requestError
	}
	text, decoded := r.errorsByEntryID[id]
	if !decoded {
		return "the server does not tell what became of it"
	}
	return text
}

func (r *response) addEntryResults(succeeded, failed []entryResult) {
	if r.errorsByEntryID == nil {
		r.errorsByEntryID = make(map[string]string, len(succeeded)+len(failed))
	}
	for _, e := range succeeded {
		r.errorsByEntryID[e.ID] = ""
		r.messageIDsByEntryID[e.ID] = e.MessageID
	}
	for _, e := range failed {
		r.errorsByEntryID[e.ID] = errorText(e.Code, e.Message)
	}
}

// parseResponse decodes a response. The body may be truncated.
func parseResponse(status int, body []byte, whole bool) response {
	r := response{messageIDsByEntryID: map[string]string{}}
	var code, text string
	if body = bytes.TrimSpace(body); whole && len(body) > 0 {
		if body[0] == '{' {
			code, text = r.readJSON(body)
		} else {
			code, text = r.readXML(body)
		}
	} else {
		r.isUndecodable = !whole
	}
	if status >= http.StatusBadRequest {
		if code == "" {
			code, text = http.StatusText(status), ""
		}
		r.requestError = errorText(code, text)
	}
	return r
}

func (r *response) readJSON(body []byte) (code, text string) {
	var decoded struct {
		Type       string `json:"__type"`
		Message    string `json:"message"`
		MessageID  string `json:"MessageId"`
		Successful []entryResult
		Failed     []entryResult
		Messages   []receivedMessage
	}
	if json.Unmarshal(body, &decoded) != nil {
		r.isUndecodable = true
		return "", ""
	}
	r.messageIDsByEntryID[""] = decoded.MessageID
	r.addEntryResults(decoded.Successful, decoded.Failed)
	r.messages = decoded.Messages
	return decoded.Type[strings.LastIndexByte(decoded.Type, '#')+1:], decoded.Message
}

func (r *response) readXML(body []byte) (code, text string) {
	type field struct{ Name, Value string }
	var decoded struct {
		Error    entryResult
		Alone    entryResult   `xml:"SendMessageResult"`
		Sent     []entryResult `xml:"SendMessageBatchResult>SendMessageBatchResultEntry"`
		Unsent   []entryResult `xml:"SendMessageBatchResult>BatchResultErrorEntry"`
		Deleted  []entryResult `xml:"DeleteMessageBatchResult>DeleteMessageBatchResultEntry"`
		Left     []entryResult `xml:"DeleteMessageBatchResult>BatchResultErrorEntry"`
		Changed  []entryResult `xml:"ChangeMessageVisibilityBatchResult>ChangeMessageVisibilityBatchResultEntry"`
		Same     []entryResult `xml:"ChangeMessageVisibilityBatchResult>BatchResultErrorEntry"`
		Messages []struct {
			ReceiptHandle, Body string
			Attribute           []field
			MessageAttribute    []struct {
				Name  string
				Value struct {
					StringValue string
					BinaryValue *base64Bytes
				}
			}
		} `xml:"ReceiveMessageResult>Message"`
	}
	if xml.Unmarshal(body, &decoded) != nil {
		r.isUndecodable = true
		return "", ""
	}
	r.messageIDsByEntryID[""] = decoded.Alone.MessageID
	r.addEntryResults(decoded.Sent, decoded.Unsent)
	r.addEntryResults(decoded.Deleted, decoded.Left)
	r.addEntryResults(decoded.Changed, decoded.Same)
	for _, m := range decoded.Messages {
		one := receivedMessage{ReceiptHandle: m.ReceiptHandle, Body: m.Body, Attributes: map[string]string{}, MessageAttributes: map[string]messageAttribute{}}
		for _, a := range m.Attribute {
			one.Attributes[a.Name] = a.Value
		}
		for _, a := range m.MessageAttribute {
			v := messageAttribute{StringValue: a.Value.StringValue}
			if a.Value.BinaryValue != nil {
				v.BinaryValue = *a.Value.BinaryValue
			}
			one.MessageAttributes[a.Name] = v
		}
		r.messages = append(r.messages, one)
	}
	return decoded.Error.Code, decoded.Error.Message
}

// errorText writes an error as "code: text", on one line.
func errorText(code, text string) string {
	if text != "" {
		code += ": " + text
	}
	code = strings.Join(strings.Fields(code), " ")
	if len(code) > maxErrorTextBytes {
		code = strings.ToValidUTF8(code[:maxErrorTextBytes], "") + "..."
	}
	if code == "" {
		return "the server does not say why"
	}
	return code
}

// base64Bytes holds bytes that XML carries in base64.
type base64Bytes []byte

// UnmarshalText decodes the base64 text.
func (p *base64Bytes) UnmarshalText(text []byte) (err error) {
	*p, err = base64.StdEncoding.AppendDecode([]byte{}, bytes.TrimSpace(text))
	return err
}
