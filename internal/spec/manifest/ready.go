package manifest

import (
	"strings"
	"time"
)

// Ready says how the harness detects that an instance is ready. At most one field is set.
type Ready struct {
	// Get is a path that the harness requests on the instance's port until the response is a 2xx. A manifest
	// writes it as "GET /path".
	Get string `yaml:"-"`
	// Port means that the instance is ready when its port accepts connections. A manifest writes this as "ready:
	// port".
	Port bool `yaml:"-"`
	// Subscribed means that a consumer is ready when it has asked the broker for messages. A manifest writes this as
	// "ready: subscribed".
	Subscribed bool `yaml:"-"`
	// Log is a regular expression. The instance is ready when a line of its standard output or standard error
	// matches.
	Log string `yaml:"log"`
}

// defaultReadyWithinSeconds is the default value of the manifest key `ready-within`. It is long enough for a JVM to
// start on a busy machine.
const defaultReadyWithinSeconds = 30

// StartBudget returns how long an instance may take to become ready. The manifest key `ready-within` sets this
// time, and the default is 30 seconds.
func (p Process) StartBudget() time.Duration {
	if p.ReadyWithin == 0 {
		return defaultReadyWithinSeconds * time.Second
	}
	return time.Duration(p.ReadyWithin * float64(time.Second))
}

// hasSpaceOrControlChar reports whether a text contains white space or control characters.
func hasSpaceOrControlChar(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r == 0x7f })
}
