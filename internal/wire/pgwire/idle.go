package pgwire

import (
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// maxRememberedReads is the number of requests for which a connection remembers the last reply.
const maxRememberedReads = 64

// idleReadDetector recognizes a poll that finds the same rows as before. Some relays never get an empty reply, because
// their poll is an aggregate, a function or a cursor, or because they read a stuck row again and again. Their
// polls are idle all the same.
//
// A read is idle if the same statement with the same parameters returned exactly the same rows and tag last time
// on this connection, and the connection has seen nothing new since. Client and server are then in the same state
// as at that earlier reply, so a fault here tests nothing new.
//
// Three things count as new. The first is a change: a command that changed rows, a query with a change in its
// text, the end of a transaction that changed rows, an error, or anything that is not known to be a read. A change
// makes the codec forget all earlier reads. The second is a read that is asked for the first time or gets another
// reply, because the client may act on it next. The third is a call of an unknown function after something new,
// because that function may have done work.
//
// An unknown function may write. If it takes rows, its reply shows them and differs from the last. If it writes
// and returns the same, like a heartbeat, the wire shows the same state again. A query without a table, such as
// now() or an advisory lock, is nothing new, and neither is an empty reply that was empty before. Three requests
// are never idle by this rule: the rest of a partly executed portal, a message of more than [frame.MaxRead] bytes,
// and a text that begins or ends a transaction block.
type idleReadDetector struct {
	hash maphash.Hash
	// novelties counts the new things that the connection has seen.
	novelties uint64
	// wrote is true when the open transaction block has changed rows.
	wrote     bool
	lastReads []lastRead // the oldest first
}

// lastRead is the last reply to a request.
type lastRead struct {
	requestHash, replyHash uint64
	novelties              uint64 // the value of idleReadDetector.novelties at that reply
	exchange               uint64
}

// onlyReads reports whether the reply to s shows all that s did. That holds if s only reads, or changes data only
// inside a function.
func (s *Statement) onlyReads() bool {
	if s == nil || s.Begin || s.End {
		return false
	}
	found := false
	for _, t := range s.parts {
		if t&(reads|quiet) == 0 {
			return false
		}
		found = found || t&reads != 0
	}
	return found
}

// empty reports whether e touched no row and read none.
func (e *pendingRequest) empty() bool { return e.rows == 0 && !e.active }

// recordReply records the reply to e. If the reply has the same rows as an earlier one, it returns that earlier
// exchange, and otherwise 0. The parameter block says whether a transaction block is open after the reply.
func (r *idleReadDetector) recordReply(e *pendingRequest, block bool) (last uint64) {
	ended := e.ended != "" && r.wrote
	r.wrote = (r.wrote || e.requestHash == 0 && e.write) && block
	if e.err != "" || ended || e.requestHash == 0 && (e.active || e.write) {
		r.forgetReads()
		return 0
	}
	if e.requestHash == 0 {
		return 0
	}
	at := slices.IndexFunc(r.lastReads, func(s lastRead) bool { return s.requestHash == e.requestHash })
	same := at >= 0 && r.lastReads[at].replyHash == e.replyHash && !e.truncated
	switch {
	case same && (e.empty() || r.lastReads[at].novelties == r.novelties):
		if e.rows > 0 {
			last = r.lastReads[at].exchange
		}
	case same:
		if e.write {
			r.novelties++
		}
	case e.empty():
		if at >= 0 {
			r.novelties++
		}
	case e.statement.Quiet:
	case e.write:
		r.forgetReads()
		at = -1
	default:
		r.novelties++
	}
	if at >= 0 {
		r.lastReads = slices.Delete(r.lastReads, at, at+1)
	} else if len(r.lastReads) == maxRememberedReads {
		r.lastReads = slices.Delete(r.lastReads, 0, 1)
	}
	if !e.truncated {
		r.lastReads = append(r.lastReads, lastRead{e.requestHash, e.replyHash, r.novelties, e.exchange})
	}
	return last
}

// forgetReads forgets all earlier reads, because their results may differ now.
func (r *idleReadDetector) forgetReads() {
	r.novelties++
	r.lastReads = r.lastReads[:0]
}

// hashBytes combines the hash sum with the bytes p. The result is never 0.
func (r *idleReadDetector) hashBytes(sum uint64, p []byte) uint64 {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], sum)
	r.hash.Reset()
	_, _ = r.hash.Write(b[:]) // never fails
	_, _ = r.hash.Write(p)
	return max(r.hash.Sum64(), 1)
}

// hashPair combines two hashes.
func (r *idleReadDetector) hashPair(a, b uint64) uint64 {
	var p [8]byte
	binary.BigEndian.PutUint64(p[:], b)
	return r.hashBytes(a, p[:])
}
