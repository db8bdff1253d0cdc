package login

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"slices"
)

// maxNATSLineBytes is enough for a CONNECT that carries a JWT.
const maxNATSLineBytes = 64 << 10

// NATS returns a handshake that puts the account into the client's CONNECT, in place of any credentials. A user without
// a password is a token.
func NATS(a Account) Handshake {
	return func(client, server io.ReadWriter) error {
		err := editFirstLine(client, server, "INFO", func(info map[string]any) {
			if info["nonce"] == nil {
				info["nonce"] = "outboxtest" // a client with an NKey gives up unless it has something to sign
			}
		})
		if err != nil {
			return err
		}
		return editFirstLine(server, client, "CONNECT", func(options map[string]any) {
			for _, name := range []string{"user", "pass", "auth_token", "jwt", "nkey", "sig"} {
				delete(options, name)
			}
			if a.Password != "" {
				options["user"], options["pass"] = a.User, a.Password
			} else if a.User != "" {
				options["auth_token"] = a.User
			}
		})
	}
}

// editFirstLine copies one line. If the line is the verb with a JSON object, edit may change the object.
func editFirstLine(to io.Writer, from io.Reader, verb string, edit func(map[string]any)) error {
	lines := bufio.NewReader(io.LimitReader(from, maxNATSLineBytes))
	line, err := lines.ReadBytes('\n')
	if err != nil {
		return err
	}
	if len(line) > len(verb) && bytes.EqualFold(line[:len(verb)], []byte(verb)) {
		var object map[string]any
		decoder := json.NewDecoder(bytes.NewReader(line[len(verb):]))
		decoder.UseNumber()
		if decoder.Decode(&object) == nil && object != nil {
			edit(object)
			text, _ := json.Marshal(object) // what was decoded always encodes
			line = slices.Concat([]byte(verb+" "), text, []byte("\r\n"))
		}
	}
	readAhead, _ := lines.Peek(lines.Buffered())
	return write(to, append(line, readAhead...))
}
