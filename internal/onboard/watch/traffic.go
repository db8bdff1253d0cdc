package watch

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// traffic keeps what the proxies show of the things that a service may lack. It is safe for concurrent use.
type traffic struct {
	destinations brokerkey.Collector
	// mayManageTables means that the app or the relay has defined a table, or has asked whether one exists.
	mayManageTables atomic.Bool

	mu sync.Mutex
	// furtherByName has the destinations after the first.
	furtherByName     map[string]*brokerkey.Collector
	hasAppLoggedIn    bool
	missingTableError string
	// missingTableErrorByOwner has an entry for each consumer with a database of its own.
	missingTableErrorByOwner map[string]string
}

func (t *traffic) observe(o wire.Observation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if name := o.Link.Server.DestinationName(); name != "" {
		t.furtherByName[name] = cmp.Or(t.furtherByName[name], &brokerkey.Collector{})
		t.furtherByName[name].Observe(o)
		return
	}
	t.destinations.Observe(o)
	t.noteTableManagement(o)
	errorText := cmp.Or(o.Event.PrepareError, o.Event.Error)
	if _, hasOwnDatabase := t.missingTableErrorByOwner[o.Link.Role]; !hasOwnDatabase {
		t.noteError(errorText)
	} else if saysTableIsMissing(errorText) {
		t.missingTableErrorByOwner[o.Link.Role] = errorText
	}
	isReplyToApp := o.Link.Server == faults.Postgres && o.Kind == wire.Reply && o.Link.Is(faults.App)
	t.hasAppLoggedIn = t.hasAppLoggedIn || isReplyToApp && o.Event.Error == ""
}

// FurtherUses is like [Watcher.Uses] for each destination after the first.
func (w *Watcher) FurtherUses() map[string]brokerkey.Uses {
	usesByName := map[string]brokerkey.Uses{}
	w.traffic.withLock(func() {
		for name, c := range w.traffic.furtherByName {
			usesByName[name] = c.Uses()
		}
	})
	return usesByName
}

func (t *traffic) noteTableManagement(o wire.Observation) {
	isStatement := o.Link.Server == faults.Postgres && o.Kind == wire.Request
	if isStatement && faults.Role(o.Link.Role).Base() != faults.Consumer && mayManageTables(label.Of(o.Label)) {
		t.mayManageTables.Store(true)
	}
}

// noteError keeps an error of the database that says that a table is missing. The caller holds the lock.
func (t *traffic) noteError(text string) {
	if saysTableIsMissing(text) {
		t.missingTableError = text
	}
}

// mysqlMissingTablePattern matches the error as the proxies and Go's driver write it.
var mysqlMissingTablePattern = regexp.MustCompile(`^1146: |Error 1146 \(42S02\): `)

func saysTableIsMissing(errorText string) bool {
	const undefinedTable, undefinedSchema = "42P01", "3F000"
	return mysqlMissingTablePattern.MatchString(errorText) || slices.ContainsFunc([]string{undefinedTable, undefinedSchema}, func(code string) bool {
		// The proxies put the code first, and pgx puts it last. Anywhere else it may be a part of a value.
		return strings.HasPrefix(errorText, code) || strings.HasSuffix(errorText, "(SQLSTATE "+code+")")
	})
}

// unlessCreated returns "" if the table that an error misses exists by now. A migration tool asks for its own table before it
// creates that table.
func unlessCreated(errorText string, tables []database.Table) string {
	for _, t := range tables {
		if strings.Contains(errorText, t.RootName+`" does not`) || strings.Contains(errorText, "."+t.RootName+"' doesn't") {
			return ""
		}
	}
	return errorText
}

func (t *traffic) withLock(do func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	do()
}
