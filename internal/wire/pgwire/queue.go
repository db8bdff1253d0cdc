package pgwire

// requestKind is the type of a request that waits for the server's answer.
type requestKind uint8

const (
	connecting      requestKind = iota
	executing                   // an Execute
	querying                    // a simple Query or a FunctionCall
	syncing                     // a Sync: no exchange, but a ReadyForQuery will answer it
	alreadyAnswered             // a query already replied to, whose ReadyForQuery is still to come
)

// pendingRequest is one exchange, or one Sync, that the server has yet to answer.
type pendingRequest struct {
	kind     requestKind
	exchange uint64
	label    string
	// statement is nil when the SQL is not known.
	statement *Statement
	// next is the index of the statement in a simple query that completes next.
	next int
	// transaction is a counter value that identifies the transaction that the request belongs to.
	transaction uint64

	rows     int64 // -1 until a command tag gives a count
	dataRows int64
	write    bool
	active   bool // a statement did, or may have done, something
	ended    string
	err      string

	// requestHash is a hash of the request, or 0 if the reply does not show the request's effect. replyHash is a
	// hash of the rows and command tags of the reply. See [idleReadDetector].
	requestHash, replyHash uint64
	// truncated is true if a part of the reply was too long for the codec to see all of it.
	truncated bool
}

// exchangeID returns the number of the request e, for use in the events of its reply. It returns 0 for a Sync and
// for a request that is already answered.
func (e *pendingRequest) exchangeID() uint64 {
	if e == nil || e.kind == syncing || e.kind == alreadyAnswered {
		return 0
	}
	return e.exchange
}

// withholdableExchangeID is like exchangeID, but returns 0 during authentication, so that the proxy withholds
// nothing then. The client must answer the server's authentication messages before the server can become ready.
func (e *pendingRequest) withholdableExchangeID() uint64 {
	if e != nil && e.kind == connecting {
		return 0
	}
	return e.exchangeID()
}

// endsAtReadyForQuery reports whether the reply to the request ends with a ReadyForQuery message.
func (e *pendingRequest) endsAtReadyForQuery() bool { return e.kind != executing }

// queue holds the unanswered requests in the order in which they were sent. Pointers to its entries are valid
// until the next push or drop.
type queue struct {
	entries []pendingRequest
	first   int
}

func (q *queue) len() int { return len(q.entries) - q.first }

// at returns the i-th entry from the front, or nil.
func (q *queue) at(i int) *pendingRequest {
	if i < 0 || i >= q.len() {
		return nil
	}
	return &q.entries[q.first+i]
}

func (q *queue) push(e pendingRequest) { q.entries = append(q.entries, e) }

// drop removes n entries from the front.
func (q *queue) drop(n int) {
	n = min(n, q.len())
	clear(q.entries[q.first : q.first+n])
	q.first += n
	if q.first == len(q.entries) {
		q.entries, q.first = q.entries[:0], 0
	} else if q.first > 256 && q.first > len(q.entries)/2 {
		kept := copy(q.entries, q.entries[q.first:])
		clear(q.entries[kept:])
		q.entries, q.first = q.entries[:kept], 0
	}
}

// dropSyncs removes the Syncs directly behind the first entry.
func (q *queue) dropSyncs() {
	for q.len() > 1 && q.at(1).kind == syncing {
		i := q.first + 1
		q.entries = append(q.entries[:i], q.entries[i+1:]...)
	}
}

// followedBySync reports whether a Sync is the next entry after the i-th one. Messages such as a Close of the portal have
// no entry.
func (q *queue) followedBySync(i int) bool {
	next := q.at(i + 1)
	return next != nil && next.kind == syncing
}

// countBeforeSync is the number of entries before the first Sync.
func (q *queue) countBeforeSync() int {
	for i := range q.len() {
		if q.at(i).kind == syncing {
			return i
		}
	}
	return q.len()
}
