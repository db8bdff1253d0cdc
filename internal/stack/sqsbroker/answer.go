package sqsbroker

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
)

// answer is the emulator's parsed response to a successful [call].
type answer struct {
	MessageID string `json:"MessageId"` // the id of the sent message
	// Successful and Failed are the entries of a batch, each with its id. Messages are the received messages.
	Successful, Failed, Messages []part
}

type part struct {
	ID            string `json:"Id"`
	MessageID     string `json:"MessageId"`
	ReceiptHandle string
}

// parseAnswer parses the response to a call, in either protocol.
func answerOf(c *call, said []byte) (*answer, error) {
	a := new(answer)
	said = bytes.TrimSpace(said)
	if c.action != send && c.action != receive && c.action != remove && c.action != change || len(said) == 0 {
		return a, nil
	}
	var root element
	var err error
	if isJSON(said) {
		err = json.Unmarshal(said, a)
	} else if err = xml.Unmarshal(said, &root); err == nil {
		a.fill(&root)
	}
	if err != nil {
		return a, fmt.Errorf("read the answer to %s: %w", c.action, err)
	}
	return a, nil
}

// xmlElement is any XML element.
type element struct {
	XMLName xml.Name
	Text    string    `xml:",chardata"`
	Inner   []element `xml:",any"`
}

func (e *element) text(name string) string {
	for i := range e.Inner {
		if e.Inner[i].XMLName.Local == name {
			return e.Inner[i].Text
		}
	}
	return ""
}

// fillFromXML copies the results in an element and its descendants into the answer.
func (a *answer) fill(e *element) {
	p := part{ID: e.text("Id"), MessageID: e.text("MessageId"), ReceiptHandle: e.text("ReceiptHandle")}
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
		for i := range e.Inner {
			a.fill(&e.Inner[i])
		}
	}
}
