package natswire

import (
	"encoding/json"
	"regexp"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Heartbeats reports whether the client uses a NATS client library. Every such library sends PINGs and closes a
// connection that does not answer them. The default timeout is several minutes, which is too long for a trial to
// wait.
func (c *Conversation) Heartbeats() bool { return c.usesClientLibrary }

// optionsNameClientLibrary reports whether the options of a CONNECT message contain a programming language and a version.
// Client libraries send both options.
func optionsNameClientLibrary(options []byte) bool {
	var client struct{ Lang, Version string }
	return json.Unmarshal(options, &client) == nil && client.Lang != "" && client.Version != ""
}

// idleHeartbeatPattern matches the request for a consumer or a pull whose client expects the server's heartbeats.
var idleHeartbeatPattern = regexp.MustCompile(`"idle_heartbeat":\s*[1-9]`)

// Pace implements [frame.Pacer]. A client that times out on a pull only sends the next one.
func (c *Conversation) Pace() frame.Pace {
	if c.expectsIdleHeartbeats {
		return frame.Pace{WhyNoSkip: "expects idle heartbeats from JetStream"}
	}
	return frame.Pace{}
}
