package request

import (
	"net"
	"net/url"
	"regexp"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// defaultHost is what a trial sends if a request has no header Host.
const defaultHost = "127.0.0.1:{{.Port}}"

var (
	hostInURL     = lazyregexp.New(`^(?i:http://)?([^/?#]*)`)
	portInHost    = regexp.MustCompile(`:(\d+|\{\{.*\}\})$`)
	addressHeader = lazyregexp.New(`(?i)^(host|origin)$`)
)

// IsLocal reports whether an address is on the machine of the client that used it.
func IsLocal(address *url.URL) bool {
	name := strings.ToLower(address.Hostname())
	return strings.HasSuffix("."+name, ".localhost") || net.ParseIP(name).IsLoopback() || net.ParseIP(name).IsUnspecified()
}

func hasHeader(r manifest.Request, name string) bool {
	for spelled := range r.Headers {
		if strings.EqualFold(spelled, name) {
			return true
		}
	}
	return false
}

// KeepHost adds the header Host that the user's client would send. It never decides where the request goes.
//
// The port becomes the one on which the service listens in a trial, unless the request says where it comes from:
// frameworks compare the two to detect a forgery.
func KeepHost(r *manifest.Request, host string) {
	if !hasHeader(*r, "Origin") && !hasHeader(*r, "Referer") {
		host = portInHost.ReplaceAllLiteralString(host, ":{{.Port}}")
	}
	if host == defaultHost || hasHeader(*r, "Host") || matches(`^(:|$)|\.Saved\.`, host) {
		return
	}
	if r.Headers == nil {
		r.Headers = map[string]string{}
	}
	r.Headers["Host"] = host
}

// KeepAddress is [KeepHost] for a request from a file, whose headers have canonical names. The service in a trial would
// refuse the name of a deployment elsewhere, or an origin with TLS, so such a request comes from the service's own address.
func KeepAddress(r *manifest.Request, address *url.URL) {
	if IsLocal(address) && (address.Scheme == "http" || r.Headers["Origin"] == "") {
		KeepHost(r, manifest.Escape(address.Host))
	} else if r.Headers["Origin"] != "" && r.Headers["Host"] == "" {
		r.Headers["Origin"] = "http://" + defaultHost
	}
}
