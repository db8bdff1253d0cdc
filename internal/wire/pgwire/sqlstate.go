package pgwire

import "strings"

// sqlState is the code of one of PostgreSQL's errors. The appendix "PostgreSQL Error Codes" of its manual lists them.
type sqlState string

const (
	protocolViolation    sqlState = "08P01"
	readOnlyTransaction  sqlState = "25006"
	serializationFailure sqlState = "40001"
)

// happensAtLogin reports whether the server raises the error only when a client connects.
func (s sqlState) happensAtLogin() bool {
	return s == "53300" || s == "57P03" || s == "3D000" || s == "08001" || s == "08004" || strings.HasPrefix(string(s), "28")
}

// endsSession reports whether the server closes the connection after the error.
func (s sqlState) endsSession() bool {
	return s.happensAtLogin() || s == "25P03" || s == "25P04" || strings.HasPrefix(string(s), "57P") || strings.HasPrefix(string(s), "08")
}

// errorMessage returns the server's text for the error. Some clients match that text instead of the code.
func (r *refusal) errorMessage() string {
	switch r.state {
	case serializationFailure:
		if r.isAtCommit {
			return "could not serialize access due to read/write dependencies among transactions"
		}
		return "could not serialize access due to concurrent update"
	case readOnlyTransaction:
		return "cannot execute " + r.commandName() + " in a read-only transaction"
	case "25P02":
		return "current transaction is aborted, commands ignored until end of transaction block"
	case "25P03":
		return "terminating connection due to idle-in-transaction timeout"
	case "25P04":
		return "terminating connection due to transaction timeout"
	case "40P01":
		return "deadlock detected"
	case "53100":
		return "could not extend file: No space left on device"
	case "53200":
		return "out of memory"
	case "53300":
		return "sorry, too many clients already"
	case "55P03":
		return "canceling statement due to lock timeout"
	case "57014":
		return "canceling statement due to statement timeout"
	case "57P01":
		return "terminating connection due to administrator command"
	case "57P02":
		return "terminating connection because of crash of another server process"
	case "57P03":
		return "the database system is starting up"
	case "57P05":
		return "terminating connection due to idle-session timeout"
	case "08006":
		return "connection to client lost"
	}
	return "the request failed with SQLSTATE " + string(r.state)
}

// commandName returns the refused command as the server names it in an error, such as UPDATE.
func (r *refusal) commandName() string {
	if r.locksRows {
		return "SELECT FOR UPDATE"
	}
	for part := range strings.SplitSeq(r.label, "; ") {
		if verb, _, _ := strings.Cut(strings.ToUpper(part), " "); commandTagCountsChangedRows(verb) {
			return verb
		}
	}
	if r.isAtCommit {
		return "COMMIT"
	}
	return "UPDATE" // the write of a function, about which the label says nothing
}
