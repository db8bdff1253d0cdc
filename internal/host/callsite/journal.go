// Package callsite finds the lines of a program's own code that send something to a server.
//
// Each runtime writes its stack into a [Journal] at the moment of sending. Asking later would not do, because nobody waits
// for a one-way message, and a dump of all threads does not say which of them has sent. Python and Node load a hook for
// that. Go and the JVM are watched from outside, by package tracer.
package callsite

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
)

// These variables tell a hook the path of its journal, and the kind of the target's destination.
const (
	JournalEnvVar     = "OUTBOXTEST_JOURNAL"
	DestinationEnvVar = "OUTBOXTEST_DESTINATION"
)

// MaxDataBytes is how much of the end of a write an entry keeps.
const MaxDataBytes = 16 << 10

const maxJournalBytes = 64 << 20

// Kind says what an entry has seen.
type Kind string

// Most entries are writes. The other kinds are calls of client libraries that write from C, or from another thread or task.
const (
	Write   Kind = "write"
	Query   Kind = "query" // it is entered when the call has returned
	Publish Kind = "publish"
	Settle  Kind = "settle" // an acknowledgement or a rejection
)

// Position is an offset in a journal. It orders the entries and the harness's marks without a clock.
type Position int64

// Frame is one call of a stack.
type Frame struct {
	// File is an absolute path, or else the end of a path, such as com/shop/Orders.java.
	File string `json:"file"`
	Line int    `json:"line"`
	// Compiled is the file that was built from File, if there is one.
	Compiled string `json:"compiled,omitempty"`
}

// Entry is one line of a journal.
type Entry struct {
	Kind Kind `json:"kind"`
	// Stack begins with the innermost frame.
	Stack []Frame `json:"stack"`
	// Port is the local port of a write's socket.
	Port int    `json:"port,omitempty"`
	Data []byte `json:"data,omitempty"`
	// Origin is set if the stack is that of earlier code, which has scheduled the write. It identifies that code's call.
	Origin string `json:"origin,omitempty"`
	// Began is the end of the journal when a query was called.
	Began Position `json:"began,omitempty"`
	At    Position `json:"-"`
}

// Journal is a file to which all processes of an instance append. They record nothing until it exists.
type Journal struct{ file *os.File }

// CreateJournal starts the recording.
func CreateJournal(path string) (*Journal, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	return &Journal{file}, err
}

// Mark returns a position that lies after all entries so far, and before all later ones.
func (j *Journal) Mark() (Position, error) {
	if _, err := j.file.WriteString("\n"); err != nil {
		return 0, err
	}
	end, err := j.file.Seek(0, io.SeekCurrent)
	return Position(end - 1), err
}

// Close returns the entries. It returns none if it cannot read all, since another entry could be taken for a missing one.
func (j *Journal) Close() []Entry {
	defer j.file.Close()
	text, err := io.ReadAll(io.NewSectionReader(j.file, 0, maxJournalBytes))
	if err != nil || len(text) == maxJournalBytes {
		return nil
	}
	return parseEntries(text)
}

func parseEntries(text []byte) (entries []Entry) {
	var at Position
	for line := range bytes.Lines(text) {
		e := Entry{At: at}
		if at += Position(len(line)); len(line) == 1 {
			continue
		}
		if json.Unmarshal(line, &e) != nil {
			return nil
		}
		entries = append(entries, e)
	}
	return entries
}
