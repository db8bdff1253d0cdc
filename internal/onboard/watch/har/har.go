// Package har turns a recording of HTTP traffic, in the HAR format, into requests that init can send to a new instance of
// the service. It sends nothing, and no host of the recording is ever contacted.
package har

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const (
	// MaxWrites limits the writing requests of a file, because init tries each of them on several orders.
	MaxWrites = 200
	// MaxAnswerBytes is the size up to which a trial reads an answer.
	MaxAnswerBytes = 1 << 20
	// maxBodyBytes limits a body, because it becomes a part of the manifest.
	maxBodyBytes = yamlfile.MaxFileBytes / 16
)

// Recording is what a file says about the service.
type Recording struct {
	// Setup has the logins, and the reads whose values the first write needs.
	Setup []manifest.SetupStep
	// Writes has the other writing requests in their order. Each follows the reads whose values it needs.
	Writes [][]manifest.Request
	// Creator is the index of the write on whose answer most others depend. The writes before it only prepare an order.
	Creator int
	// Port is the port of the service if it ran on the recording machine, and otherwise 0.
	Port int
	// Notes say what was left out.
	Notes []string
}

// call is an entry that went to the service and worked.
type call struct {
	entry
	request manifest.Request
	// original is an earlier write of the same kind, which stands for this one.
	original *call
	// needs lists the calls whose answers supply values.
	needs           []*call
	isKept, isSetup bool
}

// Read reads a HAR file. The argument hasLogin says that the user's own setup may supply a token or a cookie.
func Read(r io.Reader, hasLogin bool) (Recording, error) {
	entries, err := decode(r)
	if err != nil {
		return Recording{}, err
	}
	f := &flows{hasLogin: hasLogin}
	return f.arrange(f.entriesOfService(entries))
}

// arrange divides the service's entries into the setup and the writes.
func (f *flows) arrange(entries []entry) (Recording, error) {
	calls, err := f.repeatableCalls(entries)
	if err != nil {
		return Recording{}, err
	}
	f.connect(calls)
	if calls[0].isFromFile() {
		f.restoreCredentials()
	}
	f.moveLoginsToSetup(calls)
	var recording Recording
	var writes []*call
	for _, c := range calls {
		switch {
		case c.isSetup:
			recording.Setup = append(recording.Setup, manifest.SetupStep{Request: c.request})
		case c.isKept && !c.isRead():
			writes, recording.Writes = append(writes, c), append(recording.Writes, append(c.leadingReads(), c.request))
		}
	}
	if len(writes) == 0 {
		return Recording{}, errors.New("all writing requests are logins; record the request that places an order too")
	}
	if recording.Creator, recording.Notes = mostNeeded(writes), f.notes; writes[0].isLocal() {
		recording.Port, _ = strconv.Atoi(writes[0].address.Port()) // without a port, init finds out where the service listens
	}
	return recording, nil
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
	writeCount, end, hasRowsByKind := 0, 0, kindsWithRows(entries)
	for _, e := range entries {
		why := e.whyLeftOut(hasRowsByKind)
		if why == "" {
			calls = append(calls, &call{entry: e, request: e.toRequest()})
		}
		if e.isRead() {
			continue
		}
		switch writeCount++; {
		case writeCount > MaxWrites:
			return nil, fmt.Errorf("%s: the file has more than %d writing requests; record one order and what happens to it", e.position(), MaxWrites)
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

func kindsWithRows(entries []entry) map[string]bool {
	hasRowsByKind := map[string]bool{}
	for _, e := range entries {
		if e.hasRows && e.whyLeftOut(nil) == "" {
			hasRowsByKind[request.Kind(e.toRequest())] = true
		}
	}
	return hasRowsByKind
}

var logoutPath = lazyregexp.New(`(?i)/(log|sign)[_-]?out/?$`)

// whyLeftOut returns "" for an entry that can be sent again.
func (e entry) whyLeftOut(hasRowsByKind map[string]bool) string {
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
		return "it would end the login that all orders share"
	case !e.hasRows && hasRowsByKind[request.Kind(e.toRequest())]: // a form shows a mistake with a status of success
		return "it changed no row, unlike another request of its kind"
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
		isOfGateway := !e.isFromFile() && strings.HasPrefix(name, "X-Forwarded-") // the request has worked with it in a trial
		if isKept := isOfGateway || !browserHeader.MatchString(name); isKept && h.Value != "" && !isDefault {
			r.Headers[name] = manifest.Escape(h.Value)
		}
	}
	if e.isFromFile() {
		request.KeepAddress(&r, e.address)
	} else { // the service has accepted this name in a trial
		request.KeepHost(&r, manifest.Escape(e.address.Host))
	}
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

// moveLoginsToSetup marks the calls that a trial makes only once: the logins, the registrations before them, the reads
// before the first other write, and all that these need.
func (f *flows) moveLoginsToSetup(calls []*call) {
	var move func(c *call)
	move = func(c *call) {
		if !c.isSetup {
			c.isSetup = true
			for _, needed := range c.needs {
				move(needed)
			}
		}
	}
	hasLaterLogin := false
	for _, c := range slices.Backward(calls) {
		if c.isKept && !c.isRead() && c.isLikeLogin() && (hasLaterLogin || slices.Contains(f.credentialSuppliers, c)) {
			hasLaterLogin = true
			move(c)
		}
	}
	if hasLaterLogin {
		f.note("The login becomes setup. Use an account that exists only for tests.")
	}
	for _, c := range calls {
		if c.isKept && c.isRead() {
			move(c)
		} else if c.isKept && !c.isSetup {
			return
		}
	}
}

// leadingReads returns the reads that have to come directly before the call.
func (c *call) leadingReads() (reads []manifest.Request) {
	var visited []*call
	var visit func(c *call)
	visit = func(c *call) {
		for _, needed := range c.needs {
			if needed.isRead() && !needed.isSetup && !slices.Contains(visited, needed) {
				visited = append(visited, needed)
				visit(needed)
				reads = append(reads, needed.request)
			}
		}
	}
	visit(c)
	return reads
}

// mostNeeded returns the index of the first write that most others need, or whose path theirs continue.
func mostNeeded(writes []*call) (index int) {
	most := 0
	for i, w := range writes {
		count := 0
		for _, later := range writes[i+1:] {
			if slices.Contains(later.needs, w) || strings.HasPrefix(later.address.Path, strings.TrimSuffix(w.address.Path, "/")+"/") {
				count++
			}
		}
		if count > most {
			index, most = i, count
		}
	}
	return index
}
