package har

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const (
	// MaxExchanges limits the requests of a recording that init makes or stores.
	MaxExchanges = 20_000
	// MaxStoredBytes limits a stored recording. It leaves room for the escapes of [MaxBytes] of requests.
	MaxStoredBytes = 4 * MaxBytes

	storedVersion = 1
	recordAgain   = "record it again with outboxtest init --record"
)

var errStoredTooLarge = fmt.Errorf("the recording has more than %d requests or %d MiB; record fewer requests", MaxExchanges, MaxStoredBytes>>20)

type storedFile struct {
	Version  int             `json:"outboxtest-recording"`
	Requests []storedRequest `json:"requests"`
}

type storedRequest struct {
	HTTP     storedText            `json:"http"`
	Host     string                `json:"host,omitempty"`
	Headers  []storedText          `json:"headers,omitempty"`
	Body     storedText            `json:"body,omitempty"`
	Status   int                   `json:"status"`
	HasRows  bool                  `json:"commits,omitempty"`
	Supplies map[string]storedText `json:"supplies,omitempty"`
}

// storedText is a string in the file, or a [binaryText] if JSON would change its bytes.
type storedText string

type binaryText struct {
	Bytes []byte `json:"base64"`
}

// MarshalJSON implements [json.Marshaler].
func (t storedText) MarshalJSON() ([]byte, error) {
	if !utf8.ValidString(string(t)) || strings.Contains(string(t), "\x00") {
		return json.Marshal(binaryText{[]byte(t)})
	}
	return readableJSON(string(t)), nil
}

// UnmarshalJSON implements [json.Unmarshaler].
func (t *storedText) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, (*string)(t)) == nil {
		return nil
	}
	var binary binaryText
	if json.Unmarshal(data, &binary) != nil || binary.Bytes == nil {
		return errors.New(`a text must be a string or {"base64": "..."}`)
	}
	*t = storedText(binary.Bytes)
	return nil
}

func readableJSON(value any) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(value) // the types of this file never fail
	return out.Bytes()
}

// Store returns a recording as a JSON file that can be committed. Of an answer it keeps the status and [Exchange.Supplies].
// A credential that the service has issued gets a stand-in. Each other one, and each of the known secrets, which may be nil,
// goes to hide, which is usually [secret.Store.Put].
func Store(exchanges []Exchange, known *secret.Set, hide func(name, value string) (placeholder string)) []byte {
	exchanges = withSupplies(exchanges)
	h, file := hider{known, replaceIssuedCredentials(exchanges), hide}, storedFile{Version: storedVersion}
	for _, x := range exchanges {
		r := storedRequest{
			HTTP: storedText(x.Method+" ") + h.publicText(uriPart(x.URI)), Host: x.Host, Body: h.publicText(bodyPart(x)),
			Status: x.Status, HasRows: x.HasRows, Supplies: map[string]storedText{},
		}
		for _, header := range pairsOf(x.Header) {
			r.Headers = append(r.Headers, storedText(header.Name+": ")+h.publicText(headerPart(header.Name, header.Value)))
		}
		for _, v := range x.Supplies {
			r.Supplies[v.Rule] = h.publicText(requestPart{text: v.Value})
		}
		file.Requests = append(file.Requests, r)
	}
	return readableJSON(file)
}

// Load reads what [Store] has written. The function reveal gets the NAME of each {{.Secret.NAME}}: see [RevealFrom].
func Load(data []byte, reveal func(name string) (string, error)) ([]Exchange, error) {
	requests, err := splitStored(data)
	if err != nil {
		return nil, err
	}
	exchanges, secrets := make([]Exchange, len(requests)), &revealer{reveal: reveal}
	for i, raw := range requests {
		if exchanges[i], err = loadRequest(raw, secrets); err != nil {
			return nil, fmt.Errorf("request %d: %w", i+1, err)
		}
	}
	return exchanges, nil
}

func splitStored(data []byte) ([]json.RawMessage, error) {
	if len(data) > MaxStoredBytes {
		return nil, errStoredTooLarge
	}
	var file struct {
		Version  int `json:"outboxtest-recording"`
		Requests []json.RawMessage
	}
	data = yamlfile.ToUTF8(data)
	err := json.Unmarshal(data, &file)
	switch syntax, isNoJSON := errors.AsType[*json.SyntaxError](err); {
	case isNoJSON:
		return nil, fmt.Errorf("line %d: this is not JSON (%w); correct it, or %s", 1+lineBreaks(data[:max(0, syntax.Offset-1)]), syntax, recordAgain)
	case file.Version > storedVersion:
		return nil, fmt.Errorf("the recording has version %d, and this outboxtest reads version %d; update outboxtest", file.Version, storedVersion)
	case err != nil || file.Version != storedVersion:
		return nil, errors.New("this is no recording that outboxtest has stored; " + recordAgain)
	case len(file.Requests) == 0:
		return nil, errors.New("the recording has no requests; " + recordAgain)
	case len(file.Requests) > MaxExchanges:
		return nil, errStoredTooLarge
	}
	return file.Requests, nil
}

var httpToken = lazyregexp.New("^[\\w!#$%&'*+.^`|~-]+$")

func loadRequest(raw []byte, secrets *revealer) (Exchange, error) {
	var r storedRequest
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&r)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		err = fmt.Errorf("%s has the wrong type", strings.TrimSpace("the value "+wrong.Field))
	}
	if err != nil {
		return Exchange{}, fmt.Errorf("%w; correct it, or %s", err, recordAgain)
	}
	x := Exchange{Host: r.Host, Header: http.Header{}, Body: []byte(secrets.plainText(r.Body)), Status: r.Status, HasRows: r.HasRows}
	for _, rule := range slices.Sorted(maps.Keys(r.Supplies)) {
		x.Supplies = append(x.Supplies, AnswerValue{rule, secrets.plainText(r.Supplies[rule])})
	}
	for i, line := range r.Headers {
		name, stored, hasColon := strings.Cut(string(line), ":")
		value := secrets.plainText(storedText(strings.TrimPrefix(stored, " ")))
		if !hasColon || !httpToken.MatchString(name) || strings.ContainsAny(value, "\r\n\x00") {
			return x, fmt.Errorf(`header %d must be one line such as "Accept: text/html"`, i+1)
		}
		x.Header.Add(name, value)
	}
	if x.Method, x.URI, _ = strings.Cut(secrets.plainText(r.HTTP), " "); secrets.err != nil {
		return x, secrets.err
	}
	if _, err := url.ParseRequestURI(x.URI); err != nil || !httpToken.MatchString(x.Method) || x.URI[0] != '/' {
		return x, errors.New(`http must be a method and a path, such as "POST /orders"`)
	}
	return x, nil
}
