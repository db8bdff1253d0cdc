package wire_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
)

const insertNote = "INSERT INTO outbox (note) VALUES ($1)"

// refusalTest is a board with one refusal in front of a real server, and a client of it.
type refusalTest struct {
	*run
	ctx    context.Context
	client *pgx.Conn
	direct *pgx.Conn
	note   string // marks the rows of this test
}

// wantError checks that the client got the injected error and nothing that shows how it was made.
func (r refusalTest) wantError(err error, severity, code, message string) {
	r.t.Helper()
	got, ok := errors.AsType[*pgconn.PgError](err)
	if want := (pgconn.PgError{Severity: severity, SeverityUnlocalized: severity, Code: code, Message: message}); !ok || !reflect.DeepEqual(*got, want) {
		r.t.Fatalf("got the error %#v (%v), want %#v\n%s", got, err, want, strings.Join(r.lines(), "\n"))
	}
}

func (r refusalTest) wantCode(err error, code string) {
	r.t.Helper()
	if got, ok := errors.AsType[*pgconn.PgError](err); !ok || got.Code != code {
		r.t.Fatalf("got the error %v, want %s\n%s", err, code, strings.Join(r.lines(), "\n"))
	}
}

// wantState checks the transaction's state as the client believes it, and as the server reports it to others.
func (r refusalTest) wantState(status byte) {
	r.t.Helper()
	want := map[byte]string{'I': "idle", 'T': "idle in transaction", 'E': "idle in transaction (aborted)"}[status]
	var state string
	if err := r.direct.QueryRow(r.ctx, "SELECT state FROM pg_stat_activity WHERE pid = $1", r.client.PgConn().PID()).Scan(&state); err != nil {
		r.t.Fatal(err)
	}
	if got := r.client.PgConn().TxStatus(); got != status || state != want {
		r.t.Fatalf("the client has the status %c and the server is %q, want %c and %q", got, state, status, want)
	}
}

func (r refusalTest) wantRows(want int) {
	r.t.Helper()
	var n int
	if err := r.direct.QueryRow(r.ctx, "SELECT count(*) FROM outbox WHERE note = $1", r.note).Scan(&n); err != nil || n != want {
		r.t.Fatalf("%d rows are committed, want %d: %v", n, want, err)
	}
}

// wantMarked checks which observations carry the mark of an injected error.
func (r refusalTest) wantMarked(want ...string) {
	r.t.Helper()
	var got []string
	for _, o := range r.observations() {
		if o.Event.RefusedWith != "" {
			got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", o.Kind, o.Label, o.Event.RefusedWith, o.Event.TransactionOutcome)))
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("marked are %q, want %q", got, want)
	}
}

func (r refusalTest) exec(sql string, arguments ...any) error {
	_, err := r.client.Exec(r.ctx, sql, arguments...)
	return err
}

func (r refusalTest) mustExec(sql string, arguments ...any) {
	r.t.Helper()
	if err := r.exec(sql, arguments...); err != nil {
		r.t.Fatalf("%s: %v\n%s", sql, err, strings.Join(r.lines(), "\n"))
	}
}

// exchange sends messages of the protocol, and returns the types of the answers up to the one that has the type last.
func (r refusalTest) exchange(last string, messages ...pgproto3.FrontendMessage) string {
	r.t.Helper()
	for _, m := range messages {
		r.client.PgConn().Frontend().Send(m)
	}
	if err := r.client.PgConn().Frontend().Flush(); err != nil {
		r.t.Fatal(err)
	}
	var answers []string
	for {
		m, err := r.client.PgConn().ReceiveMessage(r.ctx)
		if err != nil {
			r.t.Fatalf("after %v: %v", answers, err)
		}
		name := strings.TrimPrefix(fmt.Sprintf("%T", m), "*pgproto3.")
		if e, ok := m.(*pgproto3.ErrorResponse); ok {
			name = e.Code
		}
		if answers = append(answers, name); name == last {
			return strings.Join(answers, " ")
		}
	}
}

type refusalCase struct {
	name  string
	fault string // what follows "refuse at app.0/postgres"
	play  func(r refusalTest)
}

func TestPostgresRefusals(t *testing.T) {
	upstream := startPostgres(t)
	ctx, cancel := context.WithTimeout(context.Background(), 3*patience)
	defer cancel()
	direct := connect(t, upstream)
	must(t)(direct.Exec(ctx, "CREATE TABLE outbox (id bigserial primary key, note text, padding text)"))
	for _, c := range slices.Concat(refusedStatements(), refusedCommits(), refusedSessions(), lastingRefusals(), impossibleRefusals()) {
		t.Run(c.name, func(t *testing.T) {
			f, err := faults.ParseFault("refuse at app.0/postgres " + c.fault)
			if err != nil {
				t.Fatal(err)
			}
			r := newRun(t, "app.0/postgres", upstream, readPostgres, f)
			c.play(refusalTest{r, ctx, connect(t, r.addr), direct, c.name})
		})
	}
}

func refusedStatements() (cases []refusalCase) {
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeDescribeExec, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		cases = append(cases, refusalCase{"in a transaction, " + mode.String(), `"insert outbox" #2 before, with 40P01`, func(r refusalTest) {
			r.mustExec("BEGIN")
			r.mustExec(insertNote, mode, r.note)
			r.wantError(r.exec(insertNote, mode, r.note), "ERROR", "40P01", "deadlock detected")
			r.wantState('E')
			r.wantCode(r.exec("SELECT 1"), "25P02")
			r.mustExec("COMMIT")
			r.wantRows(0)
			r.mustExec(insertNote, mode, r.note)
			r.wantRows(1)
			r.wantMarked("request insert outbox 40P01", "reply insert outbox 40P01")
		}}, refusalCase{"without a transaction, " + mode.String(), `"insert outbox" #1 before, with 57014`, func(r refusalTest) {
			r.wantError(r.exec(insertNote, mode, r.note), "ERROR", "57014", "canceling statement due to statement timeout")
			r.wantState('I')
			r.wantRows(0)
			r.mustExec(insertNote, mode, r.note)
			r.wantRows(1)
		}})
	}
	return append(cases, refusalCase{"after a savepoint", `"insert outbox" #2 before, with 22012`, func(r refusalTest) {
		r.mustExec("BEGIN")
		r.mustExec(insertNote, r.note)
		r.mustExec("SAVEPOINT s")
		r.wantError(r.exec(insertNote, r.note), "ERROR", "22012", "the request failed with SQLSTATE 22012")
		r.mustExec("ROLLBACK TO s")
		r.mustExec("COMMIT")
		r.wantRows(1)
	}}, refusalCase{"in a pipeline", `"insert outbox" #2 before, with 40001`, func(r refusalTest) {
		send := func() error {
			var b pgx.Batch
			for range 3 {
				b.Queue(insertNote, r.note)
			}
			return r.client.SendBatch(r.ctx, &b).Close()
		}
		r.wantError(send(), "ERROR", "40001", "could not serialize access due to concurrent update")
		r.wantRows(0)
		r.wantMarked("request insert outbox 40001", "reply insert outbox 40001", "reply insert outbox 40001")
		if err := send(); err != nil {
			r.t.Fatal(err)
		}
		r.wantRows(3)
	}}, refusalCase{"among several statements", `"begin; set; insert outbox; commit" #1 before, with 40001`, func(r refusalTest) {
		sql := "BEGIN;; SET LOCAL application_name = 'a;b'; INSERT INTO outbox (note) VALUES ('" + r.note + "'); COMMIT"
		r.wantCode(r.exec(sql), "40001")
		r.wantState('E')
		r.mustExec("ROLLBACK")
		r.wantRows(0)
		r.mustExec(sql)
		r.wantRows(1)
	}}, refusalCase{"a copy", `"copy outbox" #1 before, with 40P01`, func(r refusalTest) {
		_, err := r.client.CopyFrom(r.ctx, pgx.Identifier{"outbox"}, []string{"note"}, pgx.CopyFromRows([][]any{{r.note}}))
		r.wantCode(err, "40P01")
		r.mustExec(insertNote, r.note)
		r.wantRows(1)
	}}, refusalCase{"a query that is longer than the buffer", `"insert outbox" #1 before, with 40P01`, func(r refusalTest) {
		r.wantCode(r.exec("INSERT INTO outbox (note, padding) VALUES ('"+r.note+"', '"+strings.Repeat("x", 5<<20)+"')"), "40P01")
		r.mustExec(insertNote, r.note)
		r.wantRows(1)
	}})
}

func refusedCommits() []refusalCase {
	const conflict = "could not serialize access due to read/write dependencies among transactions"
	sync := &pgproto3.Sync{}
	return []refusalCase{{"a simple commit", `"commit" #1 before, with 40001`, func(r refusalTest) {
		write := func(tx pgx.Tx) error { return r.exec(insertNote, r.note) }
		r.wantError(pgx.BeginFunc(r.ctx, r.client, write), "ERROR", "40001", conflict)
		r.wantState('I')
		r.wantRows(0)
		r.wantMarked("request commit 40001", "reply commit 40001 rollback")
		if err := pgx.BeginFunc(r.ctx, r.client, write); err != nil {
			r.t.Fatal(err)
		}
		r.wantRows(1)
	}}, {"a commit that begins the next transaction", `"commit; begin" #1 before, with 40001`, func(r refusalTest) {
		r.mustExec("BEGIN")
		r.mustExec(insertNote, r.note)
		if got, want := r.exchange("ReadyForQuery", &pgproto3.Query{String: "COMMIT; BEGIN"}), "40001 ReadyForQuery"; got != want {
			r.t.Errorf("got %s, want %s", got, want)
		}
		r.wantState('I')
		r.wantRows(0)
	}}, {"a prepared commit, twice", `"commit" #1 before, with 40001, for the connection`, func(r refusalTest) {
		r.exchange("ReadyForQuery", &pgproto3.Parse{Query: "INSERT INTO outbox (note) VALUES ('" + r.note + "')"}, &pgproto3.Parse{Name: "b", Query: "BEGIN"}, sync)
		for _, name := range []string{"first", "second"} {
			got := r.exchange("ReadyForQuery", &pgproto3.Bind{PreparedStatement: "b"}, &pgproto3.Execute{}, &pgproto3.Bind{}, &pgproto3.Execute{},
				&pgproto3.Parse{Name: name, Query: "COMMIT"}, &pgproto3.Bind{PreparedStatement: name}, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{}, sync)
			if want := "BindComplete CommandComplete BindComplete CommandComplete ParseComplete BindComplete NoData 40001 ReadyForQuery"; got != want {
				r.t.Fatalf("got %s, want %s", got, want)
			}
			r.wantState('I')
			r.wantRows(0)
		}
		r.exchange("ReadyForQuery", &pgproto3.Bind{}, &pgproto3.Execute{}, sync) // the unnamed statement is still the client's
		r.wantRows(1)
		var names string
		if err := r.client.QueryRow(r.ctx, "SELECT string_agg(name, ' ' ORDER BY name) FROM pg_prepared_statements", pgx.QueryExecModeExec).Scan(&names); err != nil || names != "b first second" {
			r.t.Errorf("the prepared statements are %q: %v", names, err)
		}
	}}, {"a commit behind a real error", `"commit" #1 before, with 40001`, func(r refusalTest) {
		r.mustExec("BEGIN")
		got := r.exchange("ReadyForQuery", &pgproto3.Parse{Query: "INSERT INTO outbox (id) VALUES (NULL)"}, &pgproto3.Bind{}, &pgproto3.Execute{},
			&pgproto3.Parse{Query: "COMMIT"}, &pgproto3.Bind{}, &pgproto3.Execute{}, sync)
		if want := "ParseComplete BindComplete 23502 ReadyForQuery"; got != want {
			r.t.Errorf("got %s, want %s", got, want)
		}
		r.wantState('E')
		for _, o := range r.observations() {
			if o.Kind == wire.Reply && o.Event.RefusedWith != "" {
				r.t.Errorf("a real error is marked as injected: %+v", o)
			}
		}
	}}, {"a sync that commits", `"sync" #1 before, with 40001`, func(r refusalTest) {
		r.exchange("CommandComplete", &pgproto3.Parse{Query: "INSERT INTO outbox (note) VALUES ('" + r.note + "')"}, &pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Flush{})
		if got, want := r.exchange("ReadyForQuery", sync), "40001 ReadyForQuery"; got != want {
			r.t.Errorf("got %s, want %s", got, want)
		}
		r.wantState('I')
		r.wantRows(0)
	}}}
}

func refusedSessions() []refusalCase {
	const tooMany = "sorry, too many clients already"
	return []refusalCase{{"a shutdown at the commit", `"commit" #1 before, with 57P01`, func(r refusalTest) {
		r.mustExec("BEGIN")
		r.mustExec(insertNote, r.note)
		r.wantError(r.exec("COMMIT"), "FATAL", "57P01", "terminating connection due to administrator command")
		quiet(r.t, r.ctx, r.direct)
		r.wantRows(0)
		r.wantMarked("request commit 57P01", "reply commit 57P01")
	}}, {"a login", `"connect" #2 before, with 53300`, func(r refusalTest) {
		_, err := pgx.Connect(r.ctx, url(r.addr))
		r.wantError(err, "FATAL", "53300", tooMany)
		connect(r.t, r.addr)
		r.wantMarked("request connect 53300", "reply connect 53300")
	}}, {"too many clients for a time", `"insert outbox" #1 before, with 53300, for 3s`, func(r refusalTest) {
		other := connect(r.t, r.addr)
		r.wantError(r.exec(insertNote, r.note), "FATAL", "53300", tooMany)
		_, err := pgx.Connect(r.ctx, url(r.addr))
		r.wantError(err, "FATAL", "53300", tooMany)
		must(r.t)(other.Exec(r.ctx, insertNote, r.note))
		r.Heal(0)
		connect(r.t, r.addr)
		r.wantRows(1)
	}}}
}

func lastingRefusals() []refusalCase {
	return []refusalCase{{"conflicts for a time", `"insert outbox" #1 before, with 40P01, for 3s`, func(r refusalTest) {
		r.wantCode(r.exec(insertNote, r.note), "40P01")
		_, err := connect(r.t, r.addr).Exec(r.ctx, insertNote, r.note)
		r.wantCode(err, "40P01")
		r.mustExec("DELETE FROM outbox WHERE note = $1", r.note)
		r.Heal(0)
		r.mustExec(insertNote, r.note)
		r.wantRows(1)
	}}, {"a read-only connection", `"insert outbox" #1 before, with 25006, for the connection`, func(r refusalTest) {
		r.wantError(r.exec(insertNote, r.note), "ERROR", "25006", "cannot execute INSERT in a read-only transaction")
		r.Heal(0)
		r.wantError(r.exec("DELETE FROM outbox"), "ERROR", "25006", "cannot execute DELETE in a read-only transaction")
		r.wantError(r.exec("SELECT id FROM outbox FOR UPDATE SKIP LOCKED"), "ERROR", "25006", "cannot execute SELECT FOR UPDATE in a read-only transaction")
		for _, sql := range []string{"BEGIN", "SELECT id FROM outbox", "COMMIT"} {
			r.mustExec(sql)
		}
		r.wantRows(0)
		must(r.t)(connect(r.t, r.addr).Exec(r.ctx, insertNote, r.note))
		r.wantRows(1)
	}}, {"a client that asks whether the server is read-only", `"insert outbox" #1 before, with 25006, for the connection`, func(r refusalTest) {
		r.mustExec("SHOW transaction_read_only")
		r.wantCode(r.exec(insertNote, r.note), "25006")
		r.wantCode(r.exec(insertNote, r.note), "25006")
		r.mustExec("SELECT pg_is_in_recovery()")
		r.mustExec(insertNote, r.note)
		r.wantRows(1)
	}}}
}

func impossibleRefusals() []refusalCase {
	wantNotFired := func(r refusalTest, reason string) {
		r.t.Helper()
		if s := r.FaultStatuses()[0]; s.Fired() || !strings.Contains(s.NotFiredReason, reason) {
			r.t.Errorf("got %+v, want a fault that did not fire because %s", s, reason)
		}
		r.wantMarked()
	}
	return []refusalCase{{"a rollback", `"rollback" #1 before, with 40001`, func(r refusalTest) {
		r.mustExec("BEGIN")
		r.mustExec(insertNote, r.note)
		r.mustExec("ROLLBACK")
		wantNotFired(r, "a rollback fails only with an error that ends the session")
	}}, {"a read on a read-only server", `"select outbox" #1 before, with 25006`, func(r refusalTest) {
		r.mustExec("SELECT count(*) FROM outbox")
		wantNotFired(r, "it writes nothing")
	}}, {"a failed transaction", `"insert outbox" #1 before, with 40001`, func(r refusalTest) {
		r.mustExec("BEGIN")
		r.wantCode(r.exec("SELECT 1/0"), "22012")
		r.wantCode(r.exec("INSERT INTO outbox DEFAULT VALUES"), "25P02")
		wantNotFired(r, "its transaction had already failed")
	}}}
}

func (r *run) observations() []wire.Observation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.seen)
}
