package transaction

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Sent is a message that the tests' own process has sent to a broker.
type Sent struct {
	manifest.Message
	At time.Time
	// OpenInserts has the tables, without their schemas, into which an open transaction had inserted by then.
	OpenInserts []string
}

// EarlyMessage is a type of message that was sent before the commit of the row that it names.
type EarlyMessage struct {
	Type, Table         string
	SentAt, CommittedAt time.Time
}

func (m EarlyMessage) String() string {
	return "in your tests, " + m.Type + " is sent while the transaction with the insert " + m.Table + " that it names is still open"
}

// addMessages takes the commits in the order of time.
func (s *Schema) addMessages(found *Findings, sent []Sent, commits []*commit) {
	for _, m := range sent {
		eventType := route.TypeOf(m.Message)
		isKnown := slices.ContainsFunc(found.EarlyMessages, func(early EarlyMessage) bool { return early.Type == eventType })
		if eventType == "" || isKnown {
			continue
		}
		found.SentTypes = lists.AppendNew(found.SentTypes, eventType)
		if table, at := s.openInsertNamedBy(m, eventType, commits); table != "" {
			found.EarlyMessages = append(found.EarlyMessages, EarlyMessage{eventType, table, m.At, at})
		}
	}
}

// openInsertNamedBy looks at the next commit of each open insert. One with a change of an outbox may be that of a relay.
func (s *Schema) openInsertNamedBy(m Sent, eventType string, commits []*commit) (table string, committedAt time.Time) {
	text := eventType + " " + string(m.Body)
	asEvent := eventOf(row{Change: outboxrow.Change{Text: text, Row: outboxrow.Row{{Value: text}}}, table: &Table{Table: &outboxrow.Table{}}})
	next, _ := slices.BinarySearchFunc(commits, m.At, func(c *commit, at time.Time) int { return c.at.Compare(at) })
	for _, table := range m.OpenInserts {
		isInsert := func(r row) bool {
			return r.Adds() && strings.EqualFold(r.Table, table)
		}
		i := slices.IndexFunc(commits[next:], func(c *commit) bool { return slices.ContainsFunc(c.rows, isInsert) })
		if i < 0 || slices.ContainsFunc(commits[next+i].rows, row.isInOutbox) {
			continue
		}
		for _, r := range lists.Keep(commits[next+i].rows, isInsert) {
			if s.names(asEvent, r) {
				return r.Table, commits[next+i].at
			}
		}
	}
	return "", time.Time{}
}
