// Package har turns a recording of HTTP traffic, in the HAR format, into requests that init can send to a new instance of
// the service. It sends nothing, and no host of the recording is ever contacted.
package har

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const (
	// MaxWrites limits the writing requests of a file, because each becomes a part of the manifest.
	MaxWrites = 200
	// MaxAnswerBytes is the size up to which a trial reads an answer.
	MaxAnswerBytes = 1 << 20
	// maxBodyBytes limits a body, because it becomes a part of the manifest.
	maxBodyBytes = yamlfile.MaxFileBytes / 16
)

// Recording is what a file says about the service.
type Recording struct {
	// Setup has the requests to other processes than the app, and what they need.
	Setup []manifest.SetupStep
	// Requests has the writes in their order, and the reads whose values they need.
	Requests []manifest.Request
	// Port is the port of the service if it ran on the recording machine, and otherwise 0.
	Port int
	// Notes say what was left out.
	Notes []string
}

// call is an entry that went to the service and worked.
type call struct {
	entry
	request manifest.Request
	// needs lists the calls whose answers supply values.
	needs  []*call
	isKept bool
}

// Read reads a HAR file. The argument hasLogin says that the user's own setup may supply a token or a cookie.
func Read(r io.Reader, hasLogin bool) (Recording, error) {
	entries, err := decode(r)
	if err != nil {
		return Recording{}, err
	}
	f := &flows{hasLogin: hasLogin}
	calls, err := f.repeatableCalls(f.entriesOfService(entries))
	if err != nil {
		return Recording{}, err
	}
	f.connect(calls)
	f.restoreCredentials()
	recording := Recording{Requests: keptRequests(calls), Notes: f.notes}
	if calls[0].isLocal() {
		recording.Port, _ = strconv.Atoi(calls[0].address.Port()) // without a port, init finds out where the service listens
	}
	return recording, nil
}

func keptRequests(calls []*call) (requests []manifest.Request) {
	for _, c := range calls {
		if c.isKept {
			requests = append(requests, c.request)
		}
	}
	return requests
}

func (e entry) isRead() bool { return !request.IsWrite(e.Request.Method, e.Request.PostData.Text) }

func (e entry) isLocal() bool { return request.IsLocal(e.address) }

// serviceHost returns the host with the most writes. A page also writes to trackers, so a local host comes first.
func serviceHost(entries []entry) (host string) {
	scoreByHost := map[string]int{}
	for _, e := range entries {
		if e.isRead() {
			continue
		}
		if scoreByHost[e.address.Host] == 0 && e.isLocal() {
			scoreByHost[e.address.Host] = len(entries)
		}
		if scoreByHost[e.address.Host]++; scoreByHost[e.address.Host] > scoreByHost[host] {
			host = e.address.Host
		}
	}
	return host
}

// entriesOfService leaves out what a page has sent to other hosts.
func (f *flows) entriesOfService(entries []entry) (own []entry) {
	host := serviceHost(entries)
	for _, e := range entries {
		if host == "" || e.address.Host == host {
			own = append(own, e)
		} else if !e.isRead() {
			f.note("The writes to %s are left out, because the service seems to be %s.", e.address.Host, host)
		}
	}
	return own
}

// repeatableCalls returns the entries that can be sent again, up to the last write.
func (f *flows) repeatableCalls(entries []entry) (calls []*call, _ error) {
	writeCount, end := 0, 0
	for _, e := range entries {
		why := e.whyLeftOut()
		if why == "" {
			calls = append(calls, &call{entry: e, request: e.toRequest()})
		}
		if e.isRead() {
			continue
		}
		switch writeCount++; {
		case writeCount > MaxWrites:
			return nil, fmt.Errorf("%s: the file has more than %d writing requests; record fewer, or send them to init --record", e.position(), MaxWrites)
		case why == "":
			end = len(calls)
		default:
			f.note("%s is left out, because %s.", e.describe(), why)
		}
	}
	if end == 0 {
		return nil, fmt.Errorf("none of the %d recorded requests is a POST, PUT, PATCH or DELETE that worked; place an order while you record", len(entries))
	}
	return calls[:end], nil
}

var logoutPath = lazyregexp.New(`(?i)/(log|sign)[_-]?out/?$`)

// whyLeftOut returns "" for an entry that can be sent again.
func (e entry) whyLeftOut() string {
	switch body, status := e.body(), e.Response.Status; {
	case e.Request.Method == "OPTIONS" || e.Request.Method == "HEAD" || status == http.StatusNotModified:
		return "its answer has no content"
	case status < 200 || status >= 400:
		return fmt.Sprintf("it failed with the status %d", status)
	case len(body) > maxBodyBytes || !utf8.ValidString(body) || strings.Contains(body, "\x00"):
		return fmt.Sprintf("its body is not text, or larger than %d KiB", maxBodyBytes>>10)
	case body == "" && len(e.Request.PostData.Params) > 0:
		return "the file lacks its body"
	case e.isRead():
	case status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect:
		return "the service sent it on to another address"
	case logoutPath.MatchString(e.address.Path):
		return "it would end the login"
	}
	return ""
}

// browserHeader matches the headers that describe the client or the connection. Cookies are added back one by one.
var browserHeader = lazyregexp.New(`(?i)^(:.*|sec-.*|accept-.*|x-forwarded-.*|x-b3-.*|postman-token|host|referer|user-agent|cookie|content-length|` +
	`content-encoding|transfer-encoding|connection|proxy-.*|keep-alive|te|expect|cache-control|pragma|priority|dnt|upgrade-insecure-requests|` +
	`if-none-match|if-modified-since|traceparent|tracestate|baggage|sentry-trace)$`)

func canonicalName(header string) string { return http.CanonicalHeaderKey(header) }

// toRequest returns the request with its recorded values.
func (e entry) toRequest() manifest.Request {
	path := strings.ReplaceAll(e.address.RequestURI(), " ", "%20")
	r := manifest.Request{HTTP: e.Request.Method + " " + manifest.Escape(path), Body: manifest.Escape(e.body()), Headers: map[string]string{}}
	for _, h := range append([]pair{{"Content-Type", e.Request.PostData.MimeType}}, e.Request.Headers...) {
		name := canonicalName(h.Name)
		isDefault := name == "Content-Type" && (r.Body == "" || h.Value == "application/json") || name == "Accept" && strings.Contains(h.Value, "*/*")
		if !browserHeader.MatchString(name) && h.Value != "" && !isDefault {
			r.Headers[name] = manifest.Escape(h.Value)
		}
	}
	request.KeepAddress(&r, e.address)
	if e.Response.Status/100 == 3 { // a form answers with a redirect
		r.Accepted = []int{e.Response.Status}
	}
	return r
}

var loginPath = lazyregexp.New(`(?i)/(log_?-?in|sign_?-?in|sessions?|o?auth\w*|token)\b`)

// isLikeLogin reports whether the call sends a password, or goes where a login does.
func (c *call) isLikeLogin() bool {
	return loginPath.MatchString(c.address.Path) || request.SendsPassword(c.request)
}
