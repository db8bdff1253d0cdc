package transaction_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func shop(dialect databases.Dialect) *transaction.Schema {
	table := func(name string, isPolled bool, columns ...string) *transaction.Table {
		t := &outboxrow.Table{Name: name, BareName: name, SQLByColumn: map[string]string{}, Key: []string{"id"}, Unique: []string{"id", "ref", "event_id"}, Dialect: dialect}
		for _, column := range append(columns, "id") {
			t.SQLByColumn[column] = column
		}
		constraints := outboxrow.Constraints{SQLName: "public." + name, Counted: []string{"id"}, Keys: [][]string{{"id"}, {"ref"}}}
		return &transaction.Table{Table: t, Constraints: constraints, IsPolled: isPolled}
	}
	return transaction.NewSchema([]*transaction.Table{
		table("users", false, "name", "photo"), table("orders", false, "user_id", "ref", "status", "created_at", "occurred_at", "expires_at"), table("audit_events", false, "action"),
		table("outbox", true, "type", "payload", "attempts", "event_id", "due_at", "aggregate_id", "name"), table("schema_migrations", false),
		table("webhook_deliveries", true, "type", "event_id"),
	})
}

func committedAt() time.Time { return time.Date(2027, 1, 10, 12, 0, 0, 0, time.UTC) }

// logOf takes a text for each commit, in which a bar divides changes such as "insert users id[integer]:1".
func logOf(commits ...string) (log transaction.Log) {
	for _, text := range commits {
		c := transaction.Commit{At: committedAt()}
		for change := range strings.SplitSeq(text, " | ") {
			kind, rest, _ := strings.Cut(change, " ")
			name, row, _ := strings.Cut(rest, " ")
			if !strings.Contains(name, ".") {
				name = "public." + name
			}
			c.Changes = append(c.Changes, outboxrow.NewChange(kind, name[strings.Index(name, ".")+1:], name, row))
		}
		log.Commits = append(log.Commits, c)
	}
	return log
}

func find(commits ...string) transaction.Findings {
	return transaction.Find([]transaction.Log{logOf(commits...)}, nil, shop(databases.PostgresDialect))
}

const (
	user  = "insert users id[integer]:1 name[text]:'ann'"
	order = "insert orders id[integer]:1 user_id[integer]:1 ref[text]:'web-1'"
)

func event(kind, payload string) string {
	return fmt.Sprintf("insert outbox id[bigint]:1 type[text]:'%s' payload[jsonb]:'%s' attempts[integer]:0", kind, payload)
}

// written returns a script's statements. The server numbers the rows from 500.
func written(t rapid.TB, s *transaction.Script, prefix string) string {
	var all []string
	next := 499
	if err := s.Write(prefix, func(sql string) (string, error) {
		all = append(all, sql)
		if strings.Contains(sql, "RETURNING") || strings.Contains(sql, "LAST_INSERT_ID") {
			next++
		}
		return fmt.Sprint(next), nil
	}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(all, "\n")
}

func namesOf(found transaction.Findings) string {
	return strings.ReplaceAll(fmt.Sprint(lists.Map(found.Scripts, (*transaction.Script).Name), found.Fixtures), transaction.NamePrefix, "")
}

func TestEachEventOfTheServiceGetsOneScript(t *testing.T) {
	placed := order + " | " + event("order.placed", `{"order_id": 1}`)
	retried := strings.Replace(event("order.paid", `{"order_id": 1}`), "attempts[integer]:0", "attempts[integer]:4", 1)
	for want, commits := range map[string][]string{
		"[] []":                           {user, order, "insert schema_migrations id[integer]:1"},
		"[order.placed] []":               {user, placed, placed},
		"[order.placed order.paid] []":    {placed, event("order.paid", `{"order_id": 1}`)},
		"[order.placed] [order.paid]":     {placed, retried},
		"[order.placed] [test.ping]":      {placed, event("test.ping", "{}")},
		"[order.placed order.claimed] []": {placed, order + " | " + strings.Replace(retried, "order.paid", "order.claimed", 1)},
		"[test.ping] []":                  {event("test.ping", "{}")},
		"[insert orders] []":              {order + " | insert outbox id[bigint]:1 aggregate_id[integer]:1"},
		"[order.paid, order.placed] []":   {placed + " | " + event("order.paid", "{}")},
	} {
		if got := namesOf(find(commits...)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAnEventGetsAScriptForEachShapeOfItsRow(t *testing.T) {
	deposit := func(amount string) string { return order + " | " + event("deposit.made", `{"amount": `+amount+`}`) }
	job := func(queue string) string {
		return order + " | insert outbox id[bigint]:1 name[text]:'" + queue + "' payload[jsonb]:'{}'"
	}
	for want, commits := range map[string][]string{
		"[deposit.made] []":              {deposit("500"), deposit("700")},
		"[deposit.made deposit.made] []": {deposit("0"), deposit("500"), deposit("700")},
		"[grant-credits trial-end] []":   {job("grant-credits"), job("trial-end")},
		"[order.paid] []":                {event("order.paid", `{"order_id": 1}`), event("order.paid", `{"oops": 1}`)},
	} {
		if got := namesOf(find(commits...)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := written(t, find(deposit("0"), deposit("500")).Scripts[0], ""); !strings.Contains(got, "500}") {
		t.Errorf("the first script has no amount: %s", got)
	}
}

func TestAHandlersCopyOfAnEventIsNoVariant(t *testing.T) {
	const id = "0b9f3c52-6f0e-4c0b-9a57-0d6f1b7c3e11"
	placed := order + " | insert outbox id[uuid]:'" + id + "' type[text]:'order.placed' payload[jsonb]:'{}'"
	for eventID, want := range map[string]int{id: 1, strings.Replace(id, "0b", "1c", 1): 2} {
		found := find(placed, user+" | insert webhook_deliveries id[integer]:1 type[text]:'order.placed' event_id[uuid]:'"+eventID+"'")
		if len(found.Scripts) != want || found.Scripts[0].EventTable() != "outbox" {
			t.Errorf("with the event %s: %s", eventID, namesOf(found))
		}
	}
}

func TestOnlyATrialCanTellWhetherAnAuditRowIsAnEvent(t *testing.T) {
	scripts := find(order+" | insert audit_events id[integer]:1 action[text]:'made'", event("order.placed", "{}")).Scripts
	if len(scripts) != 2 || scripts[0].HasOutboxRow() || !scripts[1].HasOutboxRow() {
		t.Errorf("%+v", scripts)
	}
}

func TestAPolledTableIsNoOutboxIfTheServiceFillsItByItself(t *testing.T) {
	for isFilled, want := range map[bool]int{false: 1, true: 0} {
		table := &transaction.Table{Table: &outboxrow.Table{Name: "nodes", BareName: "nodes"}, IsPolled: true, IsFilled: isFilled}
		found := transaction.Find([]transaction.Log{logOf("insert nodes id[integer]:1")}, nil, transaction.NewSchema([]*transaction.Table{table}))
		if len(found.Scripts) != want {
			t.Errorf("filled: %t, scripts: %s", isFilled, namesOf(found))
		}
	}
}

func TestASplitNeedsEveryCommitOfItsChange(t *testing.T) {
	placed := event("order.placed", `{"order_id": 1}`)
	for name, c := range map[string]struct {
		commits []string
		want    string
	}{
		"apart":              {[]string{user, order, placed, order, placed}, "right after the insert orders"},
		"event first":        {[]string{user, placed, order}, "right before the insert orders"},
		"together":           {[]string{user, order + " | " + placed}, ""},
		"once together":      {[]string{order + " | " + placed, order, placed}, ""},
		"a factory's order":  {[]string{order, user, order, placed}, ""},
		"about another row":  {[]string{order, event("order.placed", `{"order_id": 2}`)}, ""},
		"of another's table": {[]string{order, event("user.made", `{"user_id": 1}`)}, ""},
	} {
		got := fmt.Sprint(lists.Keep(find(c.commits...).Splits, func(s transaction.Split) bool { return !s.IsDoubtful }))
		if !strings.Contains(got, c.want) || (got == "[]") != (c.want == "") {
			t.Errorf("%s: got %s, want %q", name, got, c.want)
		}
	}
}

func TestAnUpdateAfterItsEventIsDoubtfulUnlessItWasOpenBefore(t *testing.T) {
	for _, wasOpen := range []bool{false, true} {
		log := logOf(user, order, user, event("order.paid", `{"order_id": 1}`), "update orders id[integer]:1 status[text]:'paid'")
		log.Commits[4].WasOpenAtPrevious = wasOpen
		splits := transaction.Find([]transaction.Log{log}, nil, shop(databases.PostgresDialect)).Splits
		if len(splits) != 1 || !splits[0].IsEventFirst || splits[0].IsDoubtful == wasOpen {
			t.Errorf("open before: %t, got %#v", wasOpen, splits)
		}
	}
}

func TestAFixtureOfTheSameEventLeavesTheSplitToItsLines(t *testing.T) {
	placed := event("order.placed", `{"order_id": 1}`)
	if splits := find(order, user, order, placed, order, placed).Splits; len(splits) == 0 || !splits[0].IsDoubtful {
		t.Errorf("got %#v, want doubtful splits", splits)
	}
	if splits := find(order, placed, order+" | "+placed).Splits; len(splits) > 0 {
		t.Errorf("got %v for an event that has committed with its change", splits)
	}
}

func TestARepeatWaitsOnlyForARowThatMayMakeWritersTakeTurns(t *testing.T) {
	const stock = "update users id[integer]:1 name[text]:'bo' | "
	placed := event("order.placed", `{"order_id": 1}`)
	for name, c := range map[string]struct {
		commit string
		waits  bool
	}{
		"the order names the row":        {stock + order + " | " + placed, false},
		"nothing names it":               {stock + "insert orders id[integer]:1 | " + placed, true},
		"a column of the event names it": {stock + order + " | " + event("user.paid", `{}`) + " aggregate_id[integer]:1", true},
	} {
		found := find(user, c.commit)
		script := found.Scripts[0]
		if skips := strings.Contains(written(t, script, "o2-"), "SKIP LOCKED"); skips == c.waits || (script.WhyNeverOverlapping() != "") != c.waits {
			t.Errorf("%s: it skips a locked row: %t, and says %q", name, skips, script.WhyNeverOverlapping())
		}
		for table, mayOverlap := range map[string]bool{"outbox": false, "users": true} {
			found.NoteLocks([]string{table})
			if script.MayOverlap() != mayOverlap {
				t.Errorf("%s: after a lock for %s it may overlap: %t", name, table, script.MayOverlap())
			}
		}
	}
}

func TestANewRowGetsANewNumberOnlyIfEachMentionIsClear(t *testing.T) {
	for payload, want := range map[string]string{
		`{"order_id": 1, "user_id": 1, "count": 1}`:         `{"order_id": 500, "user_id": 1, "count": 1}`,
		`{"id": "1", "user": {"id": 1}, "price": "1.10"}`:   `{"id": "500", "user": {"id": 1}, "price": "1.10"}`,
		`{"order":{"id":1},"at":"2027-01-10 12:1:1"}`:       `{"order":{"id":500},"at":"2027-01-10 12:1:1"}`,
		`{"order_id": 1, "args": [1]}`:                      `{"order_id": 1, "args": [1]}`,
		`{"order_id": 1, "purchase_id": 1}`:                 `{"order_id": 1, "purchase_id": 1}`,
		`{"data": "eyJvcmRlcl9pZCI6IDF9", "kind": "order"}`: `"kind": "order"}`,
	} {
		got := written(t, find(user, order+" | "+event("order.placed", payload)).Scripts[0], "")
		keepsNumber := strings.Contains(got, "INSERT INTO orders (id, ")
		if !strings.Contains(got, want) || keepsNumber == strings.Contains(want, "500") || !strings.Contains(got, "INSERT INTO outbox (type") {
			t.Errorf("%s:\n%s", payload, got)
		}
	}
}

func TestEachCommitHasNewIDsAndLaterOnesHaveNewTexts(t *testing.T) {
	const id = "0b9f6c1e-52d7-4a38-9c41-7e2a5d803f16"
	script := find(order + " | " + event("order.placed", `{"order_id": 1, "ref": "web-1", "event": "`+id+`"}`) + " event_id[uuid]:'" + id + "'").Scripts[0]
	first, second := written(t, script, ""), written(t, script, "o2-")
	newID := first[strings.Index(first, id[:30]):][:len(id)]
	if newID == id || strings.Count(first, newID) != 2 || strings.Contains(second, newID) {
		t.Errorf("the ids are not new:\n%s\n%s", first, second)
	}
	if strings.Count(first, `web-1`) != 2 || strings.Contains(first, "o2-") || strings.Count(second, "o2-web-1") != 2 {
		t.Errorf("the references:\n%s\n%s", first, second)
	}
}

func TestATimeKeepsItsDistanceFromTheCommit(t *testing.T) {
	log := logOf(event("order.placed", "{}") + " due_at[timestamp with time zone]:'2027-01-10 13:00:02+01'")
	for dialect, want := range map[databases.Dialect]string{databases.PostgresDialect: "now() + 2000000 * ", databases.MySQLDialect: "INTERVAL 2000000 MICROSECOND"} {
		if got := written(t, transaction.Find([]transaction.Log{log}, nil, shop(dialect)).Scripts[0], ""); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
}

func TestATimeOfAFakedClockKeepsItsDistanceFromThatClock(t *testing.T) {
	const stamp = "[timestamp with time zone]:'"
	due := event("order.placed", "{}") + " due_at" + stamp + "2027-01-10 12:00:02+00'"
	for createdAt, wantExpiry := range map[string]string{"2026-10-01 00:00:00": "+ 60000000 *", "2027-01-10 12:00:00": "+ -8769540000000 *"} {
		got := written(t, find(order + " created_at" + stamp + createdAt + "+00' expires_at" + stamp + "2026-10-01 00:01:00+00' | " + due).Scripts[0], "")
		if !strings.Contains(got, wantExpiry) || !strings.Contains(got, "+ 2000000 *") {
			t.Errorf("created at %s: %s", createdAt, got)
		}
	}
}

func TestABackdatedBusinessDateStaysInThePast(t *testing.T) {
	const occurred, fortyDaysAgo = " occurred_at[timestamp with time zone]:'2026-12-01 12:00:00+00'", "+ -3456000000000 *"
	placed := event("order.placed", "{}")
	for commit, staysInPast := range map[string]bool{order + occurred + " | " + placed: true, order + " | " + placed + occurred: false} {
		if got := written(t, find(commit).Scripts[0], ""); strings.Contains(got, fortyDaysAgo) != staysInPast {
			t.Errorf("%s: %s", commit, got)
		}
	}
}

func TestTheFixturesAreTheRowsFromBeforeTheTransaction(t *testing.T) {
	paid := "update orders id[integer]:1 status[text]:'paid' | " + event("order.paid", `{"order_id": 1}`)
	for name, c := range map[string]struct {
		commits []string
		want    []string
	}{
		"stored":         {[]string{user, order}, []string{"'ann'", "'web-1'"}},
		"updated":        {[]string{user + " photo[text]:'large'", "update users id[integer]:1 name[text]:'bo' photo[text]:unchanged-toast-datum"}, []string{"'bo', 'large'"}},
		"deleted":        {[]string{user, order, "delete users id[integer]:1"}, []string{"'web-1'"}},
		"truncated":      {[]string{user, "truncate public.users,\u00a0public.outbox", order}, []string{"'web-1'"}},
		"an event":       {[]string{event("order.paid", "{}")}, nil},
		"another schema": {[]string{strings.Replace(user, "users", "worker_2.users", 1), order}, []string{"'web-1'"}},
	} {
		log := logOf(append(c.commits, paid)...)
		for i, commit := range log.Commits {
			log.Commits[i].Changes[0].SQLName = strings.ReplaceAll(commit.Changes[0].SQLName, "\u00a0", " ")
		}
		_, statements := transaction.Find([]transaction.Log{log}, nil, shop(databases.PostgresDialect)).Scripts[0].Fixtures()
		inserts := lists.Keep(statements, func(sql string) bool { return strings.Contains(sql, "INSERT") })
		if !slices.EqualFunc(inserts, c.want, strings.Contains) {
			t.Errorf("%s: got %q, want %q", name, inserts, c.want)
		}
	}
}

func TestACopyHasTheRowsOfItsTemplateAndNotItsEvents(t *testing.T) {
	log := logOf(user, event("user.made", `{"user_id": 1}`), order+" | "+event("order.placed", "{}"))
	log.InheritedCount = 2
	found := transaction.Find([]transaction.Log{log}, nil, shop(databases.PostgresDialect))
	if _, fixtures := found.Scripts[0].Fixtures(); namesOf(found) != "[order.placed] []" || !strings.Contains(fixtures[0], "'ann'") {
		t.Error(namesOf(found), fixtures)
	}
}

func TestAStoredTextStaysText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringOfN(rapid.SampledFrom([]rune(`'\";$ -x{}:`)), 0, 20, -1).Draw(t, "text")
		quoted := "'" + strings.ReplaceAll(text, "'", "''") + "'"
		if got := written(t, find("insert outbox id[bigint]:7 payload[text]:" + quoted).Scripts[0], ""); !strings.Contains(got, "VALUES ("+quoted+") RETURNING") {
			t.Fatal(got)
		}
	})
}

func TestAMessageIsEarlyOnlyIfItNamesAnOpenInsert(t *testing.T) {
	for name, c := range map[string]struct {
		commit, body string
		open         []string
		after        time.Duration
		isEarly      bool
	}{
		"inside the transaction": {order, `{"type":"order.placed","order_id":1}`, []string{"orders"}, -time.Millisecond, true},
		"after its commit":       {order, `{"type":"order.placed","order_id":1}`, []string{"orders"}, time.Millisecond, false},
		"a consumer's input":     {order, `{"type":"order.placed","order_id":1}`, nil, -time.Millisecond, false},
		"about another row":      {order, `{"type":"order.placed","order_id":2}`, []string{"orders"}, -time.Millisecond, false},
		"with an outbox row":     {order + " | " + event("order.placed", "{}"), `{"type":"order.placed","order_id":1}`, []string{"orders"}, -time.Millisecond, false},
	} {
		sent := transaction.Sent{Message: manifest.Message{Topic: "events", Body: []byte(c.body)}, At: committedAt().Add(c.after), OpenInserts: c.open}
		found := transaction.Find([]transaction.Log{logOf(c.commit)}, []transaction.Sent{sent}, shop(databases.PostgresDialect))
		if got := fmt.Sprint(found.EarlyMessages); strings.Contains(got, "order.placed is sent while") != c.isEarly || fmt.Sprint(found.SentTypes) != "[order.placed]" {
			t.Errorf("%s: %s of %s", name, got, found.SentTypes)
		}
	}
}
