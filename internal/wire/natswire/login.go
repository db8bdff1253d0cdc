package natswire

import (
	"bytes"
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Login is a conversation that logs in for a client which does not do it itself: some
// clients, nats.js among them, do not read a user and a password from a URL. Of what
// the client says only CONNECT is changed, and only one that has no credentials of any kind.
type Login struct {
	*Conversation
	user, password string
	kept           []byte
	done           bool
}

var _ frame.Rewriter = (*Login)(nil)

// NewLogin returns the conversation of a fresh connection, and the credentials to log in
// with where the client has none.
func NewLogin(user, password string) *Login {
	return &Login{Conversation: New(), user: user, password: password}
}

// Rewrite keeps the client's first line back until it is whole.
func (l *Login) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir != frame.FromClient || l.done {
		return l.Conversation.Rewrite(dir, p)
	}
	l.kept = append(l.kept, p...)
	end := bytes.IndexByte(l.kept, '\n')
	if v, _, maybe := verbOf(dir, l.kept); v == connect && end < 0 && len(l.kept) < maxLine || v == none && maybe {
		return nil
	}
	first := l.kept
	l.kept, l.done = nil, true
	if end < 0 {
		return first
	}
	return append(l.entered(first[:end+1]), first[end+1:]...)
}

// Rest returns a first line whose end never came.
func (l *Login) Rest(dir frame.Direction) []byte {
	if dir != frame.FromClient {
		return l.Conversation.Rest(dir)
	}
	kept := l.kept
	l.kept, l.done = nil, true
	return kept
}

// entered is the line with the credentials in it, if it is a CONNECT without any. The
// fields are those of https://docs.nats.io/reference/reference-protocols/nats-protocol#connect.
func (l *Login) entered(first []byte) []byte {
	v, rest, _ := verbOf(frame.FromClient, first)
	options := map[string]json.RawMessage{}
	if v != connect || json.Unmarshal(rest, &options) != nil {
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
