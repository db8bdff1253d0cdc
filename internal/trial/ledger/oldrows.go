package ledger

import (
	"context"
	"hash/maphash"
	"regexp"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// OldRows is what the manifest's queries return for the template database. A job reads that once, so that no trial has to hold
// the rows of a large dump, or to read them again. [Reader.IgnoreEarlierRows] takes care of small results. A nil OldRows has no rows.
type OldRows struct {
	// HasOrders is true if the committed query returns a row. PendingCount is the result of the pending query, or 0.
	HasOrders    bool
	PendingCount int64
	// LikeToken is the name of an old order that a trial may use too, such as o1, or "".
	LikeToken string

	seed    maphash.Seed
	results map[queryKey]*oldResult
	// orderNames has the hashes of the values by which an event may name an old order.
	orderNames map[uint64]bool
}

type queryKey struct{ owner, sql string }

// oldResult describes one query.
type oldResult struct {
	// hashes is nil for a small result.
	hashes map[uint64]bool
	// onWritten and onAdded are the query with the conditions of [database.Narrowing]. onAdded may be empty.
	onWritten, onAdded string
	// isAddedEnough is set once both have found the same rows of a trial. A service may instead change rows that exist.
	isAddedEnough atomic.Bool
}

var (
	// oneTablePattern has groups for a query's start, its table, its condition and its end.
	oneTablePattern = lazyregexp.New(`(?is)^(\s*select\s[^;]*?\sfrom\s+([\w."]+)(?:\s+(?:as\s+)?\w+)??)(?:\s+where\s([^;]+?))?(\s+(?:group|order)\s+by\s[^;]+)?[\s;]*$`)
	// acrossRowsPattern matches what lets one row decide whether another is returned.
	acrossRowsPattern = lazyregexp.New(`(?i)\b(limit|offset|fetch|over|having|distinct\s+on|min|max)\b`)
	plainCountPattern = lazyregexp.New(`(?i)^\s*select\s+count\([*\w]+\)\s+from\s`)
	tokenPattern      = regexp.MustCompile(`\bo\d{1,5}\b`)
	wholeTokenPattern = lazyregexp.New(`^o[1-9]\d{0,4}$`)
	numberPattern     = lazyregexp.New(`^\d*$`)
)

// ReadOldRows reads a fresh copy of the template. A query that fails has no old rows: the app may still have to create its table,
// and each later reading reports a bad query.
func ReadOldRows(ctx context.Context, db database.Database, m manifest.Manifest) *OldRows {
	o := &OldRows{seed: maphash.MakeSeed(), results: map[queryKey]*oldResult{}, orderNames: map[uint64]bool{}}
	o.add(ctx, db, m.Committed, o.addOrder)
	o.add(ctx, db, m.Limits.GivesUp, nil)
	for _, operation := range m.Operations {
		o.add(ctx, db, operation.Committed, nil)
		o.add(ctx, db, operation.Gone, nil)
	}
	for _, c := range manifest.ConsumersOf(m) {
		o.add(ctx, database.Of(db, c.Key), c.Applied, nil)
	}
	if m.Handlers != nil {
		o.add(ctx, db, m.Handlers.Applied, nil)
	}
	if m.Pending != "" {
		value, _ := database.QueryValue(ctx, db, m.Pending)
		o.PendingCount, _ = database.Count(value)
	}
	if plainCountPattern.MatchString(m.Pending) {
		o.add(ctx, db, m.Pending, nil)
	}
	return o
}

func (o *OldRows) add(ctx context.Context, db database.Database, sql string, visit func(database.Rows)) {
	key := queryKey{db.Owner(), sql}
	if sql == "" || o.results[key] != nil {
		return
	}
	result := &oldResult{hashes: map[uint64]bool{}, onWritten: sql}
	err := o.forEachRow(ctx, db, sql, func(rows database.Rows, hash uint64) {
		// A trial's own order may give the very same row, so the trial has to count those.
		if columns := rows.RawValues(); len(columns) > 0 && !tokenPattern.Match(columns[0]) {
			result.hashes[hash] = true
		}
		if visit != nil {
			visit(rows)
		}
	})
	if err != nil {
		return
	}
	if len(result.hashes) <= database.ManyRows {
		result.hashes = nil
	}
	written, added := narrow(ctx, db, sql)
	if written != "" && o.forEachRow(ctx, db, written, func(database.Rows, uint64) {}) == nil {
		result.onWritten, result.onAdded = written, added
	}
	o.results[key] = result
}

func (o *OldRows) forEachRow(ctx context.Context, db database.Database, sql string, visit func(_ database.Rows, hash uint64)) error {
	rows, err := db.Query(ctx, sql)
	if err != nil {
		return err
	}
	defer rows.Close()
	for row := []byte(nil); rows.Next(); {
		row = appendRowBytes(row[:0], rows.RawValues())
		visit(rows, maphash.Bytes(o.seed, row))
	}
	return rows.Err()
}

// addOrder takes a number as a name only from the last column. One in the first may become the id of a new row.
func (o *OldRows) addOrder(rows database.Rows) {
	o.HasOrders = true
	values, _ := rows.Values()
	if len(values) > 0 && wholeTokenPattern.MatchString(database.Text(values[0])) {
		o.LikeToken = database.Text(values[0])
	}
	for i, value := range values {
		if name := database.Text(value); i == len(values)-1 || !numberPattern.MatchString(name) {
			o.orderNames[maphash.String(o.seed, name)] = name != ""
		}
	}
}

func (o *OldRows) hasOrderNamed(name string) bool {
	return o != nil && o.orderNames[maphash.String(o.seed, name)]
}

// narrow returns a query of one large table with each condition of [database.Narrowing], or "".
func narrow(ctx context.Context, db database.Database, sql string) (onWritten, onAdded string) {
	narrowing, canNarrow := db.(database.Narrowing)
	parts := oneTablePattern.FindStringSubmatch(sql)
	if isComplex := multiTableKeywordPattern.MatchString(sql) || acrossRowsPattern.MatchString(sql); isComplex || !canNarrow || parts == nil {
		return "", ""
	}
	with := func(condition string) string {
		if condition == "" {
			return ""
		}
		if parts[3] != "" {
			condition += " AND (" + parts[3] + "\n)" // it may end in a comment
		}
		return parts[1] + " WHERE " + condition + parts[4]
	}
	written, added := narrowing.NewRowConditions(ctx, parts[2])
	return with(written), with(added)
}

// Hide returns the database with a method Query that leaves out the old rows of large tables.
func (o *OldRows) Hide(db database.Database) database.Database {
	if o == nil {
		return db
	}
	return withoutOldRows{db, o}
}

type withoutOldRows struct {
	database.Database
	old *OldRows
}

func (d withoutOldRows) Query(ctx context.Context, sql string) (database.Rows, error) {
	result := d.old.results[queryKey{d.Owner(), sql}]
	if result == nil {
		return d.Database.Query(ctx, sql)
	}
	rows, err := d.Database.Query(ctx, d.cheapestForm(ctx, result))
	if err != nil || result.hashes == nil {
		return rows, err
	}
	return &newRows{Rows: rows, seed: d.old.seed, isOld: result.hashes}, nil
}

func (d withoutOldRows) cheapestForm(ctx context.Context, r *oldResult) string {
	if r.onAdded != "" && !r.isAddedEnough.Load() {
		if added := d.digestOf(ctx, r.onAdded); added != 0 && added == d.digestOf(ctx, r.onWritten) {
			r.isAddedEnough.Store(true)
		}
	}
	if r.isAddedEnough.Load() {
		return r.onAdded
	}
	return r.onWritten
}

// digestOf returns 0 for an error, for no rows, and for a count of none.
func (d withoutOldRows) digestOf(ctx context.Context, sql string) (digest uint64) {
	if d.old.forEachRow(ctx, d.Database, sql, func(rows database.Rows, hash uint64) {
		if columns := rows.RawValues(); len(columns) != 1 || string(columns[0]) != "0" {
			digest += hash
		}
	}) != nil {
		return 0
	}
	return digest
}

// newRows skips the old rows of a result.
type newRows struct {
	database.Rows
	seed  maphash.Seed
	isOld map[uint64]bool
	row   []byte
}

func (r *newRows) Next() bool {
	for r.Rows.Next() {
		if r.row = appendRowBytes(r.row[:0], r.RawValues()); !r.isOld[maphash.Bytes(r.seed, r.row)] {
			return true
		}
	}
	return false
}
