package har

import (
	"bytes"
	"compress/gzip"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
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
	// Pause is how long the client has waited after the answer before this one. It is not stored.
	Pause time.Duration
	// Supplies stands for the answer in a stored recording. It has the values that later requests send.
	Supplies []AnswerValue
}

// Request returns the exchange as it was before it was sent.
func (x Exchange) Request() Exchange {
	return Exchange{Method: x.Method, Host: x.Host, URI: x.URI, Header: x.Header, Body: x.Body, Pause: x.Pause}
}

// MayWrite is [Exchange.IsWrite], and also true for a GET that was seen to commit.
func (x Exchange) MayWrite() bool { return x.HasRows || x.IsWrite() }

// IsWrite reports whether the request may change something.
func (x Exchange) IsWrite() bool { return request.IsWrite(x.Method, string(x.Body)) }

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

// AddSecretsTo has a request's secrets masked before the service's log or the command's output can repeat them.
func (x Exchange) AddSecretsTo(known *secret.Set) {
	const maxSearchedBytes = 64 << 10
	body := x.plainBody()
	for _, text := range []string{anyOrigin + x.URI, string(body[:min(len(body), maxSearchedBytes)])} {
		known.AddSpans(text, secret.InText(withoutBraces(text)))
	}
	for _, h := range pairsOf(x.Header) {
		known.AddHeader(h.Name, h.Value)
	}
}
