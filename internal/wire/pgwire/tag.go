package pgwire

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// parseCommandTag splits a command tag: "INSERT 0 1" gives INSERT and 1. It returns -1 rows for a tag without a count.
func parseCommandTag(tag string) (verb string, rows int64) {
	i := strings.LastIndexByte(tag, ' ')
	if i < 0 {
		return tag, -1
	}
	n, err := strconv.ParseInt(tag[i+1:], 10, 64)
	if err != nil || n < 0 {
		return tag, -1
	}
	verb = tag[:i]
	if strings.HasPrefix(verb, "INSERT ") {
		verb = "INSERT" // the first number is an oid, which servers no longer use
	}
	return verb, n
}

// commandTagCountsChangedRows reports whether the row count in a command tag means changed rows, as for INSERT or UPDATE.
func commandTagCountsChangedRows(verb string) bool {
	switch verb {
	case "INSERT", "UPDATE", "DELETE", "MERGE":
		return true
	}
	return false
}

// commandTagTouchesNoData reports whether a command tag belongs to a statement that has no effect on data. The codec needs this
// check when it does not know the statement's SQL.
func commandTagTouchesNoData(verb string) bool {
	switch verb {
	case "BEGIN", "START TRANSACTION", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE", "SET", "RESET", "SHOW":
		return true
	}
	return false
}

// errorText formats an ErrorResponse like "23505: duplicate key ...". The result fatal is true if the server
// closes the connection after this error.
func errorText(body []byte) (text string, fatal bool) {
	var code, message, severity, local []byte
	for len(body) > 1 && body[0] != 0 {
		field := body[0]
		var value []byte
		value, body = cutCString(body[1:])
		switch field {
		case 'C':
			code = value
		case 'M':
			message = value
		case 'V':
			severity = value
		case 'S':
			local = value // the server may have translated this field
		}
	}
	if severity == nil {
		severity = local
	}
	fatal = bytes.Equal(severity, []byte("FATAL")) || bytes.Equal(severity, []byte("PANIC"))
	if len(code) == 0 {
		code = []byte("XX000")
	}
	return frame.OneLine(string(code), 16) + ": " + frame.OneLine(string(message), frame.MaxErrorTextBytes), fatal
}
