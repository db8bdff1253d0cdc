package login

import (
	"bytes"
	"io"
	"net"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/host/isolate/dbalias"
)

// These are the first bytes of the commands that may depend on a name.
const (
	initDatabaseCommand    = 0x02
	queryCommand           = 0x03
	changeUserCommand      = 0x11
	dumpLogCommand         = 0x12
	prepareCommand         = 0x16
	dumpLogByGTIDCommand   = 0x1e
	resetConnectionCommand = 0x1f
)

// maxPayloadBytes is the length of a packet that the next one continues.
const maxPayloadBytes = 1<<24 - 1

// MySQL leads the connections of one program to the account's database. A client of MySQL also names its database after
// the login, so each of its commands is rewritten too. It is safe for concurrent use.
type MySQL struct {
	account     Account
	aliases     *dbalias.Set
	hasLogReads atomic.Bool
}

// NewMySQL returns a MySQL that knows none of the program's names yet.
func NewMySQL(a Account) *MySQL { return &MySQL{account: a, aliases: dbalias.New(a.Database)} }

// Aliases returns the names that the program has used for the database.
func (m *MySQL) Aliases() *dbalias.Set { return m.aliases }

// HasReadLog reports whether the program has asked for the binary log, in which the database has its real name.
func (m *MySQL) HasReadLog() bool { return m.hasLogReads.Load() }

// Wrap is like [Handshake.Wrap]. The function onLogin is told the database that the client names, which may be empty.
func (m *MySQL) Wrap(server net.Conn, onLogin func(database string)) io.ReadWriteCloser {
	handshake := MySQLWithoutAliases(m.account, func(database string) string {
		if onLogin(database); database == "" || database == "mysql" { // a program logs in there to create its own database
			return m.account.Database
		}
		return m.aliases.Resolve(database)
	})
	return &commandWriter{ReadWriteCloser: handshake.Wrap(server), rewrite: m.rewriteCommand}
}

func (m *MySQL) rewriteCommand(payload []byte) []byte {
	switch command, body := payload[0], payload[1:]; command {
	case initDatabaseCommand:
		return append([]byte{command}, m.aliases.Resolve(string(body))...)
	case queryCommand, prepareCommand:
		// A query may begin with the number of its attributes and a 1. The values of attributes are no SQL.
		if hasAttributes := len(body) > 1 && body[0] != 0 && body[1] == 1; !hasAttributes {
			return append([]byte{command}, m.aliases.Rewrite(string(body))...)
		}
	case changeUserCommand: // every login leads to the same account, so only the fresh session is left to do
		return []byte{resetConnectionCommand}
	case dumpLogCommand, dumpLogByGTIDCommand:
		m.hasLogReads.Store(true)
	}
	return payload
}

// commandWriter holds back each packet of a client until it is complete, and rewrites those that are a whole command.
type commandWriter struct {
	io.ReadWriteCloser
	rewrite func(payload []byte) []byte
	unsent  bytes.Buffer
	// wrapsAround means that the next packet has the number 0 although it is no command, as in the file of a LOAD DATA.
	wrapsAround bool
}

func (w *commandWriter) Write(p []byte) (int, error) {
	w.unsent.Write(p)
	for w.unsent.Len() >= packetHeaderBytes && w.unsent.Len() >= packetHeaderBytes+payloadLength(w.unsent.Bytes()) {
		packet := w.unsent.Next(packetHeaderBytes + payloadLength(w.unsent.Bytes()))
		sequence, payload := packet[3], packet[packetHeaderBytes:]
		// A second packet would change the sequence numbers of the reply, so a command that needs one stays as it is.
		if sequence == 0 && !w.wrapsAround && len(payload) > 0 && len(payload) < maxPayloadBytes {
			if rewritten := w.rewrite(payload); len(rewritten) < maxPayloadBytes {
				packet = mysqlPacket{0, rewritten}.bytes()
			}
		}
		w.wrapsAround = sequence+1 == 0 && len(payload) > 0
		if err := write(w.ReadWriteCloser, packet); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}
