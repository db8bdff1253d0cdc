package login

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strings"
)

// These numbers come from the chapter "Message Formats" of PostgreSQL's manual.
const (
	cancelRequest = 80877102
	sslRequest    = 80877103
	gssRequest    = 80877104

	authenticationOK           = 0
	authenticationCleartext    = 3
	authenticationMD5          = 5
	authenticationSASL         = 10
	authenticationSASLContinue = 11
	authenticationSASLFinal    = 12
)

// Session describes what a client's login to PostgreSQL leads to.
type Session struct {
	// KeepsUser means that the client's own user logs in, with the account's password.
	KeepsUser bool
	// Settings are the session's defaults as NAME=value.
	Settings []string
	// Database takes the place of the account's, unless it is empty.
	Database string
}

// Postgres returns a handshake that logs in with the account, whichever user and database the client names. The client
// is asked for no password, and is offered no encryption. The function onLogin is told the client's own names first.
func Postgres(a Account, onLogin func(user, database string) Session) Handshake {
	return func(client, server io.ReadWriter) error {
		for {
			startup, err := readSized(client, nil)
			if err != nil {
				return err
			}
			if len(startup) < 8 {
				return fmt.Errorf("a startup message of %d bytes", len(startup))
			}
			switch binary.BigEndian.Uint32(startup[4:]) {
			case sslRequest, gssRequest:
				if err := write(client, []byte("N")); err != nil {
					return err
				}
			case cancelRequest:
				return write(server, startup)
			default:
				rewritten, account := rewriteStartup(startup, a, onLogin)
				if err := write(server, rewritten); err != nil {
					return err
				}
				return authenticate(client, server, account)
			}
		}
	}
}

// readSized appends to b a length of four bytes, which counts itself, and the bytes that it announces.
func readSized(r io.Reader, b []byte) ([]byte, error) {
	b, err := readMore(r, b, 4)
	if err != nil {
		return nil, err
	}
	return readMore(r, b, int(int32(binary.BigEndian.Uint32(b[len(b)-4:])))-4)
}

func sized(body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(4+len(body))), body...)
}

// rewriteStartup returns the startup message for the session of the names that it had, and the account that logs in with it.
func rewriteStartup(startup []byte, a Account, sessionFor func(user, database string) Session) ([]byte, Account) {
	var body []byte
	var user, database string
	var options []string
	for fields := bytes.Split(startup[8:], []byte{0}); len(fields) >= 2 && len(fields[0]) > 0; fields = fields[2:] {
		switch name, value := string(fields[0]), string(fields[1]); name {
		case "user":
			user = value
		case "database":
			database = value
		case "options":
			options = []string{value}
		default:
			body = append(body, name+"\x00"+value+"\x00"...)
		}
	}
	session := sessionFor(user, cmp.Or(database, user))
	if session.KeepsUser {
		a.User = user
	}
	a.Database = cmp.Or(session.Database, a.Database)
	body = slices.Concat(startup[4:8], []byte("user\x00"+a.User+"\x00database\x00"+a.Database+"\x00"), body)
	// The server reads the options from left to right, and the other parameters after them. So whatever the client sets
	// overrides these settings, as it overrides those of a role.
	if options = append(asOptions(session.Settings), options...); len(options) > 0 {
		body = append(body, "options\x00"+strings.Join(options, " ")+"\x00"...)
	}
	return sized(append(body, 0)), a
}

func asOptions(settings []string) (options []string) {
	for _, setting := range settings {
		option := []byte("-c ")
		for _, b := range []byte(setting) {
			if b <= ' ' || b == '\\' {
				option = append(option, '\\')
			}
			option = append(option, b)
		}
		options = append(options, string(option))
	}
	return options
}

// authenticate answers the server's requests for the password, and passes everything else on to the client.
func authenticate(client io.Writer, server io.ReadWriter, a Account) error {
	const bodyOffset, challengeOffset = 5, 9
	exchange := newSCRAM(a.Password)
	for {
		message, err := readMore(server, nil, 1)
		if err == nil {
			message, err = readSized(server, message)
		}
		switch {
		case err != nil:
			return err
		case message[0] == 'v' || message[0] == 'N': // an older version of the protocol, or a notice
			if err := write(client, message); err != nil {
				return err
			}
			continue
		case message[0] != 'R' || len(message) < challengeOffset:
			return write(client, message)
		}
		var answer []byte
		switch method, challenge := binary.BigEndian.Uint32(message[bodyOffset:]), message[challengeOffset:]; method {
		case authenticationOK:
			return write(client, message)
		case authenticationCleartext:
			answer = []byte(a.Password + "\x00")
		case authenticationMD5:
			answer = []byte("md5" + md5Hex(md5Hex(a.Password+a.User)+string(challenge)) + "\x00")
		case authenticationSASL:
			first := exchange.firstMessage()
			answer = append(binary.BigEndian.AppendUint32([]byte("SCRAM-SHA-256\x00"), uint32(len(first))), first...)
		case authenticationSASLContinue:
			if answer, err = exchange.proof(string(challenge)); err != nil {
				return err
			}
		case authenticationSASLFinal:
			continue // the harness has chosen the server, so its signature proves nothing new
		default:
			return fmt.Errorf("the server asks for the unknown method %d", method)
		}
		if err := write(server, append([]byte("p"), sized(answer)...)); err != nil {
			return err
		}
	}
}

func md5Hex(text string) string {
	sum := md5.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}
