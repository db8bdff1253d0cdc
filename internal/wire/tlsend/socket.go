package tlsend

import (
	"bytes"
	"encoding/binary"
	"net"
	"slices"
	"sync/atomic"
)

const (
	recordHeaderBytes = 5
	// tailBytes is the length of a record's authentication tag, which no other record has.
	tailBytes = 16
	// maxRememberedRecords is far more than a client sends before the proxy has decoded the first.
	maxRememberedRecords = 256
)

// socket counts the client's bytes. Under TLS no read goes beyond the end of a record, so that it is known from which
// record a plain text comes.
type socket struct {
	net.Conn
	tcp      *net.TCPConn
	arrivals *atomic.Int64
	// settledBytes is what receivedBytes was when the reader last asked the kernel for more. It had finished with those bytes.
	settledBytes  atomic.Uint64
	receivedBytes uint64

	hasRecords   bool
	unread       []byte
	leftInRecord int
	recordTail   []byte
}

func (s *socket) beginRecords(readAhead []byte) { s.hasRecords, s.unread = true, readAhead }

func (s *socket) receive(p []byte) (int, error) {
	s.settledBytes.Store(s.receivedBytes)
	n, err := s.tcp.Read(p)
	s.arrivals.Add(1)
	s.receivedBytes += uint64(n)
	return n, err
}

func (s *socket) Read(p []byte) (int, error) {
	if !s.hasRecords {
		return s.receive(p)
	}
	for len(s.unread) == 0 || s.leftInRecord == 0 && len(s.unread) < recordHeaderBytes {
		acknowledgeNow(s.tcp)
		n, err := s.receive(p)
		if err != nil {
			return 0, err
		}
		s.unread = append(s.unread, p[:n]...)
	}
	if s.leftInRecord == 0 {
		s.leftInRecord = recordHeaderBytes + int(binary.BigEndian.Uint16(s.unread[recordHeaderBytes-2:]))
	}
	n := copy(p, s.unread[:min(len(s.unread), s.leftInRecord)])
	s.unread, s.leftInRecord = s.unread[n:], s.leftInRecord-n
	s.recordTail = tailOf(slices.Concat(s.recordTail, tailOf(p[:n])))
	return n, nil
}

func tailOf(p []byte) []byte { return p[max(0, len(p)-tailBytes):] }

// record relates a range of the plain text to the last bytes of its encrypted form.
type record struct {
	start, end uint64
	tail       []byte
}

// rememberRecord notes the origin of the n bytes that Read is about to return. The caller must hold Conn.mu.
func (c *Conn) rememberRecord(n int) {
	start := c.readBytes.Load()
	c.records = append(c.records[max(0, len(c.records)-maxRememberedRecords):], record{start, start + uint64(n), c.socket.recordTail})
}

// EncryptedTail returns the last bytes of the record that has carried the plain text up to the offset, or nil.
func (c *Conn) EncryptedTail(offset uint64) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range slices.Backward(c.records) {
		if r.start < offset && offset <= r.end {
			return bytes.Clone(r.tail)
		}
	}
	return nil
}
