package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// openLogged is a session of one stack whose Postgres logs every statement.
func openLogged(t *testing.T) *harness.Session {
	t.Helper()
	// Each line starts with the client's name and the session id.
	return openWith(t, map[string]string{"log_statement": "all", "log_line_prefix": "<%a|%c> ", "log_min_messages": "warning"})
}

// openWith is a session of one stack whose Postgres has the settings.
func openWith(t *testing.T, settings map[string]string) *harness.Session {
	t.Helper()
	return openUntilCleanup(t, session.Options{Stack: stack.Options{MaxLogBytes: 64 << 20, DatabaseSettings: settings}})
}

// The history matches Postgres's statement log and the stream's sequence numbers. So the proxies see everything
// that a role does, and the sweep misses no cell.
func TestTheRecordAgreesWithTheServers(t *testing.T) {
	turns.Take(t)
	s := openLogged(t)
	for _, c := range []struct{ name, scenario string }{
		{"stepwise", threeOrders + "  - abort: {order: x1, customer: c1}\n"},
		{"batch", batchPace + threeOrders},
		{"overlap", oneOrder + "  - overlap: [{order: o2}, {order: o3}]\n"},
		{"two relays", "replicas: 2\n" + threeOrders},
		{"killed while a reply was on its way", withFaults(twoOrders, faultAt(`relay.0/postgres "update outbox" #1 unanswered`, "kill"))},
		{"killed before a request arrived", withFaults(twoOrders, faultAt(`app.0/postgres "commit" #1 before`, "kill"))},
		{"cut", withFaults(twoOrders, faultAt(`consumer.0/postgres "insert effects" #1 before`, "cut"))},
	} {
		if leftToWhole(c.name, "stepwise", "killed while a reply was on its way", "cut") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			postgres := serversOf(s).Stacks[0].Database
			from := markLog(t, postgres, c.name+", begin")
			v := runTrials(t, s, reference(t), parseScenario(t, c.scenario), 1)[0]
			if v.Judgement.Verdict != properties.Pass {
				t.Fatalf("the verdict is %s: %s", v.Judgement.Verdict, judgementText(v))
			}
			to := markLog(t, postgres, c.name+", end")
			wantSameSessions(t, recordedSessions(v.History), loggedSessions(t, postgres, from, to))
			wantPublishesMatchStream(t, v.History)
		})
	}
}

// markLog writes a marker into the server's log, waits for it, and returns its offset. All earlier statements are
// then in the log.
func markLog(t *testing.T, p database.Server, text string) int {
	t.Helper()
	user, password := p.Credentials()
	conn, err := pgx.Connect(t.Context(), fmt.Sprintf("postgres://%s:%s@%s/postgres?sslmode=disable", user, password, p.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()
	if _, err := conn.Exec(t.Context(), "SELECT 'mark: "+text+"'"); err != nil {
		t.Fatal(err)
	}
	for {
		log, err := os.ReadFile(p.LogPath())
		if err != nil {
			t.Fatal(err)
		}
		if i := strings.Index(string(log), "'mark: "+text+"'"); i >= 0 {
			return i
		}
		select {
		case <-t.Context().Done():
			t.Fatalf("the mark is not in the log: %v", t.Context().Err())
		case <-time.After(time.Millisecond):
		}
	}
}

// sessionLog lists the statement labels of one Postgres session of an instance.
type sessionLog struct {
	instance string
	labels   []string
	// open is true if the last statement was sent and no reply was seen.
	open bool
}

func (s sessionLog) key() string { return s.instance + ": " + strings.Join(s.labels, ", ") }

var logLine = regexp.MustCompile(`(?m)^<((?:app|relay|consumer)\.[0-9]+)\|([0-9a-f.]+)> LOG:  (?:statement|execute [^:]*): (.*(?:\n\t.*)*)`)

// loggedSessions reads the sessions of the roles from a part of the server's log.
func loggedSessions(t *testing.T, p database.Server, from, to int) []sessionLog {
	t.Helper()
	text, err := os.ReadFile(p.LogPath())
	if err != nil {
		t.Fatal(err)
	}
	sessions := map[string]*sessionLog{}
	for _, m := range logLine.FindAllStringSubmatch(string(text[from:to]), -1) {
		if sessions[m[2]] == nil {
			sessions[m[2]] = &sessionLog{instance: m[1]}
		}
		sessions[m[2]].labels = append(sessions[m[2]].labels, labelOf(t, m[3]))
	}
	return sortedSessions(sessions)
}

// statement extracts the kind and the table from the polling target's statements. It is independent of the codec
// on purpose.
var statement = regexp.MustCompile(`(?is)^\s*(?:(begin|commit|rollback)\b|(insert) into (\w+)|(update) (\w+)|(select) .*?\bfrom (\w+))`)

func labelOf(t *testing.T, sql string) string {
	t.Helper()
	m := statement.FindStringSubmatch(sql)
	if m == nil {
		t.Fatalf("the log has a statement that polling does not make: %s", sql)
	}
	return strings.ToLower(strings.Join(slices.DeleteFunc(m[1:], func(s string) bool { return s == "" }), " "))
}

// recordedSessions reads the Postgres sessions from a history. It lists every delivered request, with the label from its
// reply.
func recordedSessions(history []properties.Event) []sessionLog {
	type exchange struct {
		conn   int
		number uint64
	}
	sessions := map[int]*sessionLog{}
	place := map[exchange]int{}
	for _, e := range history {
		w := e.Wire
		if w == nil || w.Label == "connect" || !strings.HasSuffix(w.Link, "/postgres") {
			continue
		}
		label, key := strings.TrimSuffix(w.Label, " idle"), exchange{w.Conn, w.Exchange}
		switch w.What {
		case properties.WireRequest:
			if sessions[w.Conn] == nil {
				sessions[w.Conn] = &sessionLog{instance: strings.TrimSuffix(w.Link, "/postgres")}
			}
			s := sessions[w.Conn]
			place[key] = len(s.labels)
			s.labels, s.open = append(s.labels, label), true
		case properties.WireReply, properties.WireAnswered:
			s := sessions[w.Conn]
			s.labels[place[key]] = label
			s.open = s.open && place[key] != len(s.labels)-1
		}
	}
	return sortedSessions(sessions)
}

func sortedSessions[K comparable](sessions map[K]*sessionLog) []sessionLog {
	var list []sessionLog
	for _, s := range sessions {
		list = append(list, *s)
	}
	slices.SortFunc(list, func(a, b sessionLog) int { return strings.Compare(a.key(), b.key()) })
	return list
}

// wantSameSessions compares the two lists session by session. The server may never have read the last request before a
// connection broke.
func wantSameSessions(t *testing.T, wire, server []sessionLog) {
	t.Helper()
	if len(server) == 0 {
		t.Fatal("the server's log has no session of any role")
	}
	left := map[string]int{}
	for _, s := range server {
		left[s.key()]++
	}
	total := 0
	for _, s := range wire {
		total += len(s.labels)
		if left[s.key()] == 0 && s.open {
			s.labels = s.labels[:len(s.labels)-1]
			if len(s.labels) == 0 {
				continue
			}
		}
		if left[s.key()] == 0 {
			t.Errorf("the history has a connection that the server's log lacks:\n%s", s.key())
			continue
		}
		left[s.key()]--
	}
	for _, key := range slices.Sorted(maps.Keys(left)) {
		if left[key] > 0 {
			t.Errorf("the server's log has a session that the history lacks:\n%s", key)
		}
	}
	t.Logf("%d connections, %d exchanges", len(wire), total)
}

// wantPublishesMatchStream compares the relays' publishes and the broker's acknowledgements with the messages in the stream.
func wantPublishesMatchStream(t *testing.T, history []properties.Event) {
	t.Helper()
	var acknowledged, stream []uint64
	sent := 0
	for _, e := range history {
		switch {
		case e.Wire != nil && e.Wire.Label == "publish" && e.Wire.What == properties.WireRequest:
			sent++
		case e.Wire != nil && e.Wire.Label == "publish" && (e.Wire.What == properties.WireReply || e.Wire.What == properties.WireAnswered):
			acknowledged = append(acknowledged, e.Wire.Position)
		case e.Ledger != nil && e.Ledger.Name == properties.LedgerLog && e.Ledger.Final:
			for _, m := range e.Ledger.Log {
				stream = append(stream, m.Position)
			}
		}
	}
	slices.Sort(acknowledged)
	acknowledged = slices.Compact(acknowledged)
	for i, position := range stream {
		if position != uint64(i+1) {
			t.Errorf("the stream's messages have the sequence %v: want 1 and on, without gaps", stream)
			break
		}
	}
	if !slices.Equal(acknowledged, stream) || sent != len(stream) {
		t.Errorf("%d publishes were delivered, the broker acknowledged %v, and the stream holds %v", sent, acknowledged, stream)
	}
}
