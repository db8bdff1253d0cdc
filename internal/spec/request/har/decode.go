package har

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// MaxBytes limits a file. A recording of a few requests is far smaller, unless it has the scripts and images of a page.
const MaxBytes = 64 << 20

// ErrTooLarge is the error for a file of more than [MaxBytes].
var ErrTooLarge = fmt.Errorf("the file is larger than %d MiB; record only the requests of one order, and filter for Fetch/XHR before you export them", MaxBytes>>20)

const exportAgain = "export the recording again as HAR, and do not edit it"

// entry is one request and its answer, with those members of HAR 1.2 that matter here.
type entry struct {
	Request struct {
		Method, URL      string
		Headers, Cookies []pair
		PostData         struct {
			MimeType, Text string
			Params         []pair
		}
	}
	Response struct {
		Status  int
		Headers []pair
		Content struct{ MimeType, Text, Encoding string }
	}
	// number counts the entries from 1. Many tools write the whole file on one line.
	line, number int
	address      *url.URL
}

type pair struct{ Name, Value string }

var methodPattern = lazyregexp.New(`^[A-Z-]+$`)

func (e entry) position() string {
	return fmt.Sprintf("line %d, entry %d", e.line, e.number)
}

// describe leaves out the query, which may hold a secret.
func (e entry) describe() string {
	return fmt.Sprintf("%s %s (%s)", e.Request.Method, e.address.EscapedPath(), e.position())
}

// decode reads the entries of a file. An error has the line of the mistake, and never a value, which may be a secret.
func decode(r io.Reader) ([]entry, error) {
	text, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > MaxBytes {
		return nil, ErrTooLarge
	}
	if text = yamlfile.ToUTF8(text); bytes.HasPrefix(text, []byte("PK\x03\x04")) || bytes.HasPrefix(text, []byte("\x1f\x8b")) {
		return nil, errors.New("line 1: the file is compressed; unpack it, or let Playwright record to a name that ends with .har")
	}
	var file struct {
		Log struct{ Entries []json.RawMessage }
	}
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, explainJSONError(err, text, 1)
	}
	if file.Log.Entries == nil {
		return nil, errors.New("line 1: this JSON has no log.entries, so it is no HAR file; in the browser's network panel, choose to export or save all as HAR")
	}
	var entries []entry
	line := 1
	for i, raw := range file.Log.Entries {
		start := bytes.Index(text, raw) // a raw message is an exact copy
		e := entry{line: line + lineBreaks(text[:start]), number: i + 1}
		text, line = text[start+len(raw):], e.line+lineBreaks(raw)
		if err := json.Unmarshal(raw, &e); err != nil {
			return nil, explainJSONError(err, raw, e.line)
		}
		if e.Request.Method = strings.ToUpper(e.Request.Method); !methodPattern.MatchString(e.Request.Method) || e.Request.URL == "" {
			return nil, fmt.Errorf("%s: it needs a request.method such as POST, and a request.url; remove the entry, or %s", e.position(), exportAgain)
		}
		e.Request.Headers = slices.DeleteFunc(e.Request.Headers, isRedacted)
		// A page also loads data: URLs, and what extensions add.
		if e.address, err = url.Parse(e.Request.URL); err == nil && (e.address.Scheme == "http" || e.address.Scheme == "https") {
			entries = append(entries, e)
		} else if !e.isRead() {
			return nil, fmt.Errorf("%s: request.url is no whole HTTP address; write it as http://localhost:8080/orders, or remove the entry", e.position())
		}
	}
	return entries, nil
}

func lineBreaks(text []byte) int { return bytes.Count(text, []byte("\n")) }

// explainJSONError describes an error in a text that begins at the first line.
func explainJSONError(err error, text []byte, firstLine int) error {
	lineAt := func(offset int64) int { return firstLine + lineBreaks(text[:min(max(int(offset)-1, 0), len(text))]) }
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		want := map[reflect.Kind]string{reflect.String: "a string", reflect.Int: "a whole number", reflect.Slice: "an array", reflect.Struct: "an object"}[wrong.Type.Kind()]
		return fmt.Errorf("line %d: %s must be %s in a HAR file; %s", lineAt(wrong.Offset), strings.TrimSpace("the value "+strings.ToLower(wrong.Field)), want, exportAgain)
	}
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	switch {
	case !ok:
		return err
	case strings.Contains(syntax.Error(), "unexpected end"):
		return fmt.Errorf("line %d: the file ends too early; %s", lineAt(syntax.Offset), exportAgain)
	}
	return fmt.Errorf("line %d: this is not JSON (%w); %s", lineAt(syntax.Offset), syntax, exportAgain)
}

// body returns what the request sent. Some tools record a form only as its fields.
func (e entry) body() string {
	data := e.Request.PostData
	if data.Text != "" || !strings.Contains(data.MimeType, "urlencoded") {
		return data.Text
	}
	var fields []string
	for _, p := range data.Params {
		fields = append(fields, url.QueryEscape(p.Name)+"="+url.QueryEscape(p.Value))
	}
	return strings.Join(fields, "&")
}

// answer returns the response. It leaves out a body that a trial would not read to its end.
func (e entry) answer() manifest.Message {
	m := manifest.Message{Header: map[string][]string{}, Body: []byte(e.Response.Content.Text)}
	if e.Response.Content.Encoding == "base64" {
		m.Body, _ = base64.StdEncoding.DecodeString(e.Response.Content.Text) // a broken body supplies no value
	}
	if len(m.Body) > MaxAnswerBytes {
		m.Body = nil
	}
	for _, h := range e.Response.Headers {
		name := canonicalName(h.Name)
		m.Header[name] = append(m.Header[name], strings.Split(h.Value, "\n")...) // Firefox joins the cookies with line breaks
	}
	return m
}
