package natswire

import (
	"bytes"
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// CredentialInjector is a decoder that also adds credentials to a CONNECT message that has none. Some clients, such as nats.js,
// ignore the user and password in a URL. The decoder changes nothing else that the client sends.
type CredentialInjector struct {
	*Conversation
	user, password string
	buffer         []byte
	firstLineSent  bool
}

var _ frame.Rewriter = (*CredentialInjector)(nil)

// NewCredentialInjector returns a decoder for a new connection. If the client sends no credentials, the decoder adds user and
// password.
func NewCredentialInjector(user, password string) *CredentialInjector {
	return &CredentialInjector{Conversation: New(), user: user, password: password}
}

// Rewrite buffers the client's first line until it is complete, and then adds the credentials if needed.
func (l *CredentialInjector) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir != frame.FromClient || l.firstLineSent {
		return l.Conversation.Rewrite(dir, p)
	}
	l.buffer = append(l.buffer, p...)
	end := bytes.IndexByte(l.buffer, '\n')
	if v, _, maybe := parseVerb(dir, l.buffer); v == verbConnect && end < 0 && len(l.buffer) < maxControlLineBytes || v == verbNone && maybe {
		return nil
	}
	first := l.buffer
	l.buffer, l.firstLineSent = nil, true
	if end < 0 {
		return first
	}
	return append(l.withCredentials(first[:end+1]), first[end+1:]...)
}

// Rest returns the buffered start of an incomplete line.
func (l *CredentialInjector) Rest(dir frame.Direction) []byte {
	if dir != frame.FromClient {
		return l.Conversation.Rest(dir)
	}
	kept := l.buffer
	l.buffer, l.firstLineSent = nil, true
	return kept
}

// withCredentials adds the credentials to the line if it is a CONNECT without any. The fields are described at
// https://docs.nats.io/reference/reference-protocols/nats-protocol#connect.
func (l *CredentialInjector) withCredentials(first []byte) []byte {
	v, rest, _ := parseVerb(frame.FromClient, first)
	options := map[string]json.RawMessage{}
	if v != verbConnect || json.Unmarshal(rest, &options) != nil {
		return first
	}
	for _, name := range []string{"user", "pass", "auth_token", "jwt", "nkey", "sig"} {
		if value := string(options[name]); value != "" && value != `""` && value != "null" {
			return first
		}
	}
	options["user"], _ = json.Marshal(l.user) // a string always encodes
	options["pass"], _ = json.Marshal(l.password)
	text, err := json.Marshal(options)
	if err != nil {
		return first
	}
	return append(append([]byte("CONNECT "), text...), "\r\n"...)
}
