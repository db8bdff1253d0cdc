package sqsbroker

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
)

// parsedResponse is the emulator's parsed response to a successful [apiCall].
type parsedResponse struct {
	MessageID string `json:"MessageId"` // the id of the sent message
	// Successful and Failed are the entries of a batch, each with its id. Messages are the received messages.
	Successful, Failed, Messages []resultEntry
}

type resultEntry struct {
	ID            string `json:"Id"`
	MessageID     string `json:"MessageId"`
	ReceiptHandle string
}

// parseResponse parses the response to a call. The response may use SQS's JSON protocol or its older query
// protocol.
func parseResponse(c *apiCall, body []byte) (*parsedResponse, error) {
	a := new(parsedResponse)
	body = bytes.TrimSpace(body)
	if c.action != actionSend && c.action != actionReceive && c.action != actionDelete && c.action != actionChangeVisibility || len(body) == 0 {
		return a, nil
	}
	var root xmlElement
	var err error
	if isJSON(body) {
		err = json.Unmarshal(body, a)
	} else if err = xml.Unmarshal(body, &root); err == nil {
		a.fillFromXML(&root)
	}
	if err != nil {
		return a, fmt.Errorf("read the answer to %s: %w", c.action, err)
	}
	return a, nil
}

// xmlElement is any XML element.
type xmlElement struct {
	XMLName  xml.Name
	Text     string       `xml:",chardata"`
	Children []xmlElement `xml:",any"`
}

func (e *xmlElement) childText(name string) string {
	for i := range e.Children {
		if e.Children[i].XMLName.Local == name {
			return e.Children[i].Text
		}
	}
	return ""
}

// fillFromXML copies the results from an XML element and its descendants into the parsed response.
func (a *parsedResponse) fillFromXML(e *xmlElement) {
	p := resultEntry{ID: e.childText("Id"), MessageID: e.childText("MessageId"), ReceiptHandle: e.childText("ReceiptHandle")}
	switch e.XMLName.Local {
	case "SendMessageResult":
		a.MessageID = p.MessageID
	case "SendMessageBatchResultEntry", "DeleteMessageBatchResultEntry":
		a.Successful = append(a.Successful, p)
	case "BatchResultErrorEntry":
		a.Failed = append(a.Failed, p)
	case "Message":
		a.Messages = append(a.Messages, p)
	default:
		for i := range e.Children {
			a.fillFromXML(&e.Children[i])
		}
	}
}
