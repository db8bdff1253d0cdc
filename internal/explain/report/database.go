package report

import (
	"io"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// SetDatabase records the kind and the version of the run's database.
func SetDatabase(e *Environment, kind databases.Kind, version string) {
	if e.Database = databases.UnlessDefault(kind); e.Database == "" {
		e.Postgres = version
	} else {
		e.DatabaseVersion = version
	}
}

// LeftOutLines returns a sentence for each process that the verdict leaves out, and for each thing that the trials' database has lacked.
func LeftOutLines(r Result) []string {
	lines := UnjudgedProcessLines(r)
	for _, phrase := range r.NotReproduced {
		lines = append(lines, replaceControlChars("Not reproduced: "+phrase+"."))
	}
	return lines
}

// database describes the database of the run.
func (r Result) database() databases.Descriptor { return databases.Of(r.Environment.Database) }

// databaseOf returns the kind that a history's first event names, or "".
func databaseOf(h []history.Event) databases.Kind {
	if len(h) == 0 || h[0].Trial == nil {
		return ""
	}
	return h[0].Trial.Database
}

// spellingWriter spells the links and the faults in each piece of a report; see [databases.Descriptor.Spell].
type spellingWriter struct {
	to       io.Writer
	database databases.Descriptor
}

func (r Result) spelled(w io.Writer) io.Writer { return spellingWriter{w, r.database()} }

func (w spellingWriter) Write(p []byte) (int, error) {
	return io.WriteString(w.to, w.database.Spell(string(p))) // both spellings have the same length
}
