package natswire

import (
	"bytes"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// parseMessage copies the message out of the frame f, whose control line is l. The data of a frame longer than
// [frame.MaxRead] is truncated.
func parseMessage(l controlLine, f []byte) *frame.Message {
	m := &frame.Message{Subject: string(l.fields[0])}
	numbers := 1
	if l.verb == verbHPub || l.verb == verbHMsg {
		numbers = 2
	}
	subjects := l.fieldCount - numbers
	if l.verb == verbMsg || l.verb == verbHMsg {
		subjects-- // the subscription's id follows the subject
	}
	if subjects == 2 {
		m.ReplySubject = string(l.fieldFromEnd(numbers))
	}
	body := f[min(l.lineBytes, len(f)):]
	body = body[:min(l.payloadBytes, len(body))]
	if l.headerBytes > 0 {
		m.Header = parseHeader(body[:min(l.headerBytes, len(body))])
	}
	m.Data = bytes.Clone(body[min(l.headerBytes, len(body)):])
	return m
}

// headerVersion is the text at the start of every block of headers.
const headerVersion = "NATS/1.0"

// parseHeader parses a block of headers, which ends with an empty line. Keys keep their case, because NATS header
// keys are case-sensitive. For a malformed block, the result is nil.
func parseHeader(b []byte) map[string][]string {
	first, rest, found := strings.Cut(string(b), "\r\n")
	if !found || !strings.HasPrefix(first, headerVersion) {
		return nil
	}
	header := map[string][]string{}
	for {
		var field string
		if field, rest, found = strings.Cut(rest, "\r\n"); !found {
			return nil
		}
		if field == "" {
			break
		}
		key, value, colon := strings.Cut(field, ":")
		if !colon || key == "" {
			return nil
		}
		header[key] = append(header[key], strings.Trim(value, " \t"))
	}
	if len(header) == 0 {
		return nil
	}
	return header
}

// statusOf returns the status of an HMSG, such as "503" or "404 No Messages". It returns "" if the message has no
// status.
func statusOf(l controlLine, f []byte) string {
	body := f[min(l.lineBytes, len(f)):]
	body = body[:min(l.headerBytes, len(body))]
	first, _, _ := bytes.Cut(body, []byte("\r\n"))
	rest, found := bytes.CutPrefix(first, []byte(headerVersion))
	if !found {
		return ""
	}
	status := bytes.Trim(rest, " \t")
	if len(status) < 3 || len(status) > 3 && status[3] != ' ' {
		return ""
	}
	if _, good := parseByteCount(status[:3]); !good {
		return ""
	}
	return string(status)
}

// statusError formats a status as the text of an error.
func statusError(status string) string {
	code, text, _ := strings.Cut(status, " ")
	if text == "" {
		switch code {
		case "503":
			text = "no responders"
		case "404":
			text = "not found"
		case "408":
			text = "timeout"
		default:
			text = "status"
		}
	}
	return code + ": " + frame.OneLine(text, frame.MaxErrorTextBytes)
}
