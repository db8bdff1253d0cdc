package har

import (
	"bytes"
	"compress/gzip"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Exchange is a request that init has passed on to the service, with its answer.
type Exchange struct {
	// URI is the path with its query.
	Method, Host, URI string
	Header            http.Header
	Body              []byte
	Status            int
	Answer            manifest.Message
	// HasRows means that the service has committed something before it answered.
	HasRows bool
}

// IsWrite reports whether the request may change something.
func (x Exchange) IsWrite() bool { return request.IsWrite(x.Method, string(x.Body)) }

// FromExchanges is [Read] for a recording that init has made. A token in it has worked on a trial's database, so no setup
// replaces it.
func FromExchanges(exchanges []Exchange) (Recording, error) {
	var entries []entry
	for i, x := range exchanges {
		address, err := url.ParseRequestURI(x.URI)
		if err != nil {
			continue
		}
		address.Scheme, address.Host = "http", x.Host
		e := entry{number: i + 1, address: address, hasRows: x.HasRows}
		e.Request.Method, e.Request.Headers, e.Request.PostData.Text = x.Method, pairsOf(x.Header), string(x.plainBody())
		e.Response.Status, e.Response.Headers, e.Response.Content.Text = x.Status, pairsOf(x.Answer.Header), string(x.Answer.Body)
		entries = append(entries, e)
	}
	return (&flows{}).arrange(entries)
}

func pairsOf(header map[string][]string) (pairs []pair) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		for _, value := range header[name] {
			pairs = append(pairs, pair{name, value})
		}
	}
	return pairs
}

// plainBody unpacks the body, but no further than it takes to see that it is too large.
func (x Exchange) plainBody() []byte {
	packed, err := gzip.NewReader(bytes.NewReader(x.Body))
	if err != nil || x.Header.Get("Content-Encoding") != "gzip" {
		return x.Body
	}
	plain, err := io.ReadAll(io.LimitReader(packed, maxBodyBytes+1))
	if err != nil {
		return x.Body
	}
	return plain
}

// RenewedValues compares two answers to one request. It maps each id, token or cookie of the first to that of the second.
// Short values are left out: they occur by chance, and a new database counts as the old one did.
func RenewedValues(first, second manifest.Message) map[string]string {
	valueByRule, renewed := map[string]string{}, map[string]string{}
	for _, field := range slices.Backward(fieldsOf(second)) {
		valueByRule[field.Rule] = field.Value
	}
	for _, field := range fieldsOf(first) {
		if value := valueByRule[field.Rule]; value != "" && value != field.Value && len(field.Value) >= minUniqueLength {
			renewed[field.Value] = value
		}
		delete(valueByRule, field.Rule) // a rule finds only its first match
	}
	return renewed
}
