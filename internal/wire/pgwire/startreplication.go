package pgwire

import "strings"

// stream is what START_REPLICATION asks for.
type stream struct {
	slot string // empty for none
	// unread says why the codec cannot decode the stream. It is empty if the codec can.
	unread string
}

const (
	startReplication = "start_replication" // the command's label

	unreadPhysical = "the stream is a physical one, and says nothing of transactions"
	unreadPlugin   = "the stream does not show itself as one of the plugin pgoutput, by the options proto_version and publication_names"
)

// requestedStream is the stream that s asks for, as far as that is known.
func (s *Statement) requestedStream() stream {
	if s == nil || s.stream == nil {
		return stream{unread: unreadPlugin}
	}
	return *s.stream
}

// parseStartReplication reads the command with which a stream begins ("Streaming
// Replication Protocol"; its words are those of the server's
// replication/repl_scanner.l):
//
//	START_REPLICATION [SLOT name] [PHYSICAL] X/X [TIMELINE n]
//	START_REPLICATION SLOT name LOGICAL X/X [(option ['value'], ...)]
//
// The plugin was named when the slot was made. But pgoutput refuses to start without
// proto_version and publication_names ("Logical Streaming Replication Parameters"),
// and test_decoding, wal2json and their like refuse options that they do not know.
//
// X/X, from where on the client wants what was committed, is not looked at. It
// confirms nothing: who asks without it gets what it had left out.
func parseStartReplication(sql string) *stream {
	s := &stream{unread: unreadPhysical}
	words := commandWords{sql: sql}
	words.next() // START_REPLICATION
	logical := false
	w, _ := words.next()
	if w == "slot" {
		s.slot, _ = words.next()
		w, _ = words.next()
		logical = w == "logical"
	}
	if !logical {
		return s
	}
	options := map[string]bool{}
	for w != "" && w != "(" {
		w, _ = words.next()
	}
	for w != "" {
		var literal bool
		if w, literal = words.next(); !literal {
			options[w] = true
		}
	}
	if s.unread = ""; !options["proto_version"] || !options["publication_names"] {
		s.unread = unreadPlugin
	}
	return s
}

// commandWords cuts a command of the replication protocol into words.
type commandWords struct {
	sql string
	at  int
}

// next returns the next word: a name in lower case, a quoted one or a literal
// without its quotes, or a single character of another kind. It is empty at the
// end.
func (c *commandWords) next() (text string, literal bool) {
	rest := strings.TrimLeft(c.sql[c.at:], " \t\r\n\f\v")
	c.at = len(c.sql) - len(rest)
	if rest == "" {
		return "", false
	}
	switch q, word := rest[0], wordEnd(rest, 0, false); {
	case q == '"' || q == '\'':
		end := 1
		for end < len(rest) && (rest[end] != q || end+1 < len(rest) && rest[end+1] == q) {
			if rest[end] == q {
				end++
			}
			end++
		}
		c.at += min(end+1, len(rest))
		quote := string(q)
		return strings.ReplaceAll(rest[1:min(end, len(rest))], quote+quote, quote), q == '\''
	case word > 0:
		c.at += word
		return strings.ToLower(rest[:word]), false
	default:
		c.at++
		return rest[:1], false
	}
}
