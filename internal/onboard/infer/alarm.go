package infer

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

var (
	pendingQueryPattern = lazyregexp.New(`(?is)^\s*SELECT count\(\*\) FROM (\S+)(?:\s+WHERE\s+(.*?))?[\s;]*$`)
	orPattern           = lazyregexp.New(`(?i)\bOR\b`)
	creationNamePattern = lazyregexp.New(`(?i)creat|insert|enqueue|occur`)
	// laterTimeNamePattern matches a time that a failed attempt may move, although a run without faults does not show that.
	laterTimeNamePattern = lazyregexp.New(`(?i)updat|modif|chang|last|next|due|until|avail|visib|sched|run|retry|attempt|lock|claim|expir|after`)
)

// AlarmForRow returns the manifest's key alarm for one outbox row, from its insert and its later changes. The manifest's own pending
// query is only the second choice, because it may overlook claimed and dead rows. The result is "" if no alarm can be proposed.
func AlarmForRow(changes []Change, pendingQuery string) string {
	if len(changes) == 0 || changes[0].Kind != outboxrow.Insert {
		return ""
	}
	s := Seen{Changes: changes}
	if seen := s.pending(path{outbox: changes[:1]}).Value; seen != "" {
		pendingQuery = seen
	}
	return s.alarm(changes[:1], pendingQuery)
}

// alarm returns the key alarm in one line, or "". It fires for a row that the pending query counts, and that is five minutes old.
// The spelling of the interval is valid in both dialects.
func (s Seen) alarm(rows []Change, pendingQuery string) string {
	match := pendingQueryPattern.FindStringSubmatch(pendingQuery)
	if len(rows) == 0 || match == nil || match[1] != rows[0].Definition.Name {
		return ""
	}
	versions := s.versionsOf(rows[0])
	created, ok := best(lists.Keep(rows[0].Row, func(c outboxrow.Column) bool {
		isNamedWell := creationNamePattern.MatchString(c.Name) || !laterTimeNamePattern.MatchString(c.Name)
		return strings.HasPrefix(c.Type, "timestamp") && !c.IsNull && isNamedWell && all(versions, func(v Change) bool { return valueOf(v.Row, c.Name) == c.Value })
	}), func(c outboxrow.Column) []bool { return []bool{creationNamePattern.MatchString(c.Name)} })
	if !ok {
		return ""
	}
	condition := rows[0].Definition.SQL(created.Name) + " < now() - interval '5' minute"
	if unsent := match[2]; orPattern.MatchString(unsent) {
		condition = "(" + unsent + ") AND " + condition
	} else if unsent != "" {
		condition = unsent + " AND " + condition
	}
	return fmt.Sprintf("alarm: {sql: %q, within: 10m}", "SELECT 1 FROM "+match[1]+" WHERE "+condition)
}
