package sqswire

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"strings"
)

// maxText limits the length of a server's error text.
const maxText = 200

// response is a decoded SQS response in the JSON protocol or the query protocol.
type response struct {
	// failure is the error if the whole request failed.
	failure string
	// unread is true if the body could not be decoded.
	unread bool
	// entries is a map from the id of a batch entry to its error text, which is empty on success.
	entries map[string]string
	// stored is a map from the id of a batch entry to the message id that the server assigned. A message outside a
	// batch has the key "".
	stored   map[string]string
	messages []message
}

type message struct {
	ReceiptHandle     string
	Body              string
	Attributes        map[string]string
	MessageAttributes map[string]attribute
}

// result is the outcome of one entry of a batch.
type result struct {
	ID        string `json:"Id" xml:"Id"`
	MessageID string `json:"MessageId" xml:"MessageId"`
	Code      string
	Message   string
}

// outcome returns the error of one batch entry, or of a request that is not a batch.
func (r response) outcome(id string) string {
	if r.failure != "" || id == "" || id == undecodedBatchID {
		return r.failure
	}
	text, decoded := r.entries[id]
	if !decoded {
		return "the server does not tell what became of it"
	}
	return text
}

func (r *response) add(succeeded, failed []result) {
	if r.entries == nil {
		r.entries = make(map[string]string, len(succeeded)+len(failed))
	}
	for _, e := range succeeded {
		r.entries[e.ID] = ""
		r.stored[e.ID] = e.MessageID
	}
	for _, e := range failed {
		r.entries[e.ID] = errorText(e.Code, e.Message)
	}
}

// responseOf decodes a response. The body may be truncated.
func responseOf(status int, body []byte, whole bool) response {
	r := response{stored: map[string]string{}}
	var code, text string
	if body = bytes.TrimSpace(body); whole && len(body) > 0 {
		if body[0] == '{' {
			code, text = r.readJSON(body)
		} else {
			code, text = r.readXML(body)
		}
	} else {
		r.unread = !whole
	}
	if status >= http.StatusBadRequest {
		if code == "" {
			code, text = http.StatusText(status), ""
		}
		r.failure = errorText(code, text)
	}
	return r
}

func (r *response) readJSON(body []byte) (code, text string) {
	var decoded struct {
		Type       string `json:"__type"`
		Message    string `json:"message"`
		MessageID  string `json:"MessageId"`
		Successful []result
		Failed     []result
		Messages   []message
	}
	if json.Unmarshal(body, &decoded) != nil {
		r.unread = true
		return "", ""
	}
	r.stored[""] = decoded.MessageID
	r.add(decoded.Successful, decoded.Failed)
	r.messages = decoded.Messages
	return decoded.Type[strings.LastIndexByte(decoded.Type, '#')+1:], decoded.Message
}

func (r *response) readXML(body []byte) (code, text string) {
	type field struct{ Name, Value string }
	var decoded struct {
		Error    result
		Alone    result   `xml:"SendMessageResult"`
		Sent     []result `xml:"SendMessageBatchResult>SendMessageBatchResultEntry"`
		Unsent   []result `xml:"SendMessageBatchResult>BatchResultErrorEntry"`
		Deleted  []result `xml:"DeleteMessageBatchResult>DeleteMessageBatchResultEntry"`
		Left     []result `xml:"DeleteMessageBatchResult>BatchResultErrorEntry"`
		Changed  []result `xml:"ChangeMessageVisibilityBatchResult>ChangeMessageVisibilityBatchResultEntry"`
		Same     []result `xml:"ChangeMessageVisibilityBatchResult>BatchResultErrorEntry"`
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
		r.unread = true
		return "", ""
	}
	r.stored[""] = decoded.Alone.MessageID
	r.add(decoded.Sent, decoded.Unsent)
	r.add(decoded.Deleted, decoded.Left)
	r.add(decoded.Changed, decoded.Same)
	for _, m := range decoded.Messages {
		one := message{ReceiptHandle: m.ReceiptHandle, Body: m.Body, Attributes: map[string]string{}, MessageAttributes: map[string]attribute{}}
		for _, a := range m.Attribute {
			one.Attributes[a.Name] = a.Value
		}
		for _, a := range m.MessageAttribute {
			v := attribute{StringValue: a.Value.StringValue}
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
	if len(code) > maxText {
		code = strings.ToValidUTF8(code[:maxText], "") + "..."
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
