package sqswire

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"strings"
)

// maxText bounds what a server says of a failure.
const maxText = 200

// response is what a server answers, in either protocol.
type response struct {
	// failure says why nothing was done; empty when something was.
	failure string
	// unread: more than that could not be read.
	unread bool
	// entries are those of a batch by their ids, each with its failure.
	entries map[string]string
	// stored are the ids that the server gives the messages which were sent, by the ids of their
	// entries; a message that was sent alone has the empty one.
	stored   map[string]string
	messages []message
}

type message struct {
	ReceiptHandle     string
	Body              string
	Attributes        map[string]string
	MessageAttributes map[string]attribute
}

// result is what became of an entry of a batch.
type result struct {
	ID        string `json:"Id" xml:"Id"`
	MessageID string `json:"MessageId" xml:"MessageId"`
	Code      string
	Message   string
}

// outcome is the failure of one entry of a batch, or of a request that is none.
func (r response) outcome(id string) string {
	if r.failure != "" || id == "" || id == unread {
		return r.failure
	}
	text, told := r.entries[id]
	if !told {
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
		r.entries[e.ID] = failure(e.Code, e.Message)
	}
}

// responseOf reads a response of which body may be the beginning.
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
		r.failure = failure(code, text)
	}
	return r
}

func (r *response) readJSON(body []byte) (code, text string) {
	var told struct {
		Type       string `json:"__type"`
		Message    string `json:"message"`
		MessageID  string `json:"MessageId"`
		Successful []result
		Failed     []result
		Messages   []message
	}
	if json.Unmarshal(body, &told) != nil {
		r.unread = true
		return "", ""
	}
	r.stored[""] = told.MessageID
	r.add(told.Successful, told.Failed)
	r.messages = told.Messages
	return told.Type[strings.LastIndexByte(told.Type, '#')+1:], told.Message
}

func (r *response) readXML(body []byte) (code, text string) {
	type field struct{ Name, Value string }
	var told struct {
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
					BinaryValue *packed
				}
			}
		} `xml:"ReceiveMessageResult>Message"`
	}
	if xml.Unmarshal(body, &told) != nil {
		r.unread = true
		return "", ""
	}
	r.stored[""] = told.Alone.MessageID
	r.add(told.Sent, told.Unsent)
	r.add(told.Deleted, told.Left)
	r.add(told.Changed, told.Same)
	for _, m := range told.Messages {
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
	return told.Error.Code, told.Error.Message
}

// failure writes an error as "code: text", on one line.
func failure(code, text string) string {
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

// packed are bytes that XML has in base64.
type packed []byte

// UnmarshalText unpacks them.
func (p *packed) UnmarshalText(text []byte) (err error) {
	*p, err = base64.StdEncoding.AppendDecode([]byte{}, bytes.TrimSpace(text))
	return err
}
