package login

import (
	"bytes"
	"encoding/binary"
	"io"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// WatchStatements returns a writer for a client's bytes. It calls see with the SQL of each query before the server can run it, and
// stops looking if the client begins TLS.
func WatchStatements(server io.Writer, dialect databases.Dialect, see func(sql string)) io.Writer {
	w := &statementWatcher{server: server, see: see, read: readPostgresMessage}
	if dialect == databases.MySQLDialect {
		w.read = readMySQLCommand
	}
	return w
}

type statementWatcher struct {
	server io.Writer
	see    func(string)
	// read returns the length 0 for a message that is not complete, and -1 for bytes that are no message. It is nil after those.
	read   func(p []byte) (length int, sql []byte)
	unread []byte
}

func (w *statementWatcher) Write(p []byte) (int, error) {
	if w.read != nil {
		w.unread = append(w.unread, p...)
	}
	for w.read != nil && len(w.unread) > 0 {
		length, sql := w.read(w.unread)
		if length == 0 {
			break
		}
		if length < 0 {
			w.read, length = nil, len(w.unread)
		}
		if len(sql) > 0 {
			w.see(string(sql))
		}
		w.unread = w.unread[length:]
	}
	return w.server.Write(p)
}

func readPostgresMessage(p []byte) (length int, sql []byte) {
	const lengthBytes = 4
	start := 1
	if p[0] == 0 { // the messages before the login have no type
		start = 0
	} else if p[0] < 'A' {
		return -1, nil
	}
	if len(p) < start+lengthBytes {
		return 0, nil
	}
	length = start + int(binary.BigEndian.Uint32(p[start:]))
	switch {
	case length < start+lengthBytes:
		return -1, nil
	case length > len(p):
		return 0, nil
	case p[0] == 'Q':
		sql = p[start+lengthBytes : length]
	case p[0] == 'P':
		_, sql, _ = bytes.Cut(p[start+lengthBytes:length], []byte{0})
	}
	sql, _, _ = bytes.Cut(sql, []byte{0})
	return length, sql
}

func readMySQLCommand(p []byte) (length int, sql []byte) {
	if len(p) < packetHeaderBytes || len(p) < packetHeaderBytes+payloadLength(p) {
		return 0, nil
	}
	length = packetHeaderBytes + payloadLength(p)
	switch sequence, payload := p[3], p[packetHeaderBytes:length]; {
	case sequence == 1 && len(payload) == loginHeadBytes: // the request for TLS
		return -1, nil
	case sequence != 0 || len(payload) == 0:
	case payload[0] == initDatabaseCommand:
		sql = []byte("USE `" + string(payload[1:]) + "`")
	case payload[0] == queryCommand, payload[0] == prepareCommand:
		sql = bytes.TrimPrefix(payload[1:], []byte{0, 1}) // a query may begin with an empty list of attributes
	}
	return length, sql
}
