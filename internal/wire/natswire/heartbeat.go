package natswire

import "encoding/json"

// Heartbeats reports whether the client is a library. Each of them sends PINGs and gives up a
// connection that answers none, by default after minutes, which is too seldom for a trial to see.
func (c *Conversation) Heartbeats() bool { return c.library }

// isLibrary reports whether the options of a CONNECT name a language and a version, as libraries do.
func isLibrary(options []byte) bool {
	var client struct{ Lang, Version string }
	return json.Unmarshal(options, &client) == nil && client.Lang != "" && client.Version != ""
}
