package outboxrow

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

const eventID = "0e5c7d1a-8f0b-4b1e-9c55-6f2a1d3b7e90"

// outboxRow returns a row with the usual columns, as the server prints it.
func outboxRow(payload string, more ...string) Row {
	return Parse(fmt.Sprintf("id[bigint]:7 event_id[uuid]:'%s' type[text]:'OrderPlaced' status[text]:'new' payload[jsonb]:'%s' created_at[timestamp with time zone]:'2030-01-02 12:00:00.123456+00' sent_at[timestamp with time zone]:null %s",
		eventID, strings.ReplaceAll(payload, "'", "''"), strings.Join(more, " ")))
}

func eventWith(body string) Event {
	return Event{Body: body, ID: eventID, OrderNames: []string{"o1"}}
}

func describe(m *Mismatch, _ bool) string {
	if m == nil {
		return ""
	}
	return m.Key + " " + string(m.How)
}

func TestValuesAreComparedByTheirMeaning(t *testing.T) {
	const rounded, shifted, other = AlterationRounded, AlterationShifted, AlterationOther
	for _, c := range []struct {
		inRow, inEvent string
		want           Alteration
	}{
		{`1.0`, `1`, ""}, {`100`, `1e2`, ""}, {`19.90`, `"19.9"`, ""}, {`"9007199254740993"`, `9007199254740993`, ""},
		{`9007199254740993`, `9007199254740992`, rounded}, {`61234567890123401`, `61234567890123400`, rounded}, {`"9007199254740993"`, `9.007199254740992e15`, rounded},
		{`0.12345678901234567891`, `0.12345678901234568`, rounded}, {`19.99`, `19.989999771118164`, rounded}, {`19.995`, `20`, rounded},
		{`2147483648`, `-2147483648`, other}, {`5`, `6`, other}, {`5`, `null`, other}, {`null`, `5`, ""}, {`3`, `"express"`, ""}, {`true`, `1`, ""},
		{`true`, `"True"`, ""}, {`true`, `false`, other}, {`"Zo\u00eb"`, `"Zoë"`, ""}, {`"Zoë"`, `"Zo?"`, other}, {`"IN_STOCK"`, `"inStock"`, ""},
		{`[1, 2]`, `[2, 1]`, ""}, {`{"a": 1, "b": 2}`, `"{\"b\":2,\"a\":1}"`, ""}, {`{"a": 1}`, `5`, ""},
		{`"2030-01-02T14:00:00.123456+02:00"`, `"2030-01-02T12:00:00.123Z"`, ""}, {`"2030-01-02 12:00:00.9996+00"`, `"2030-01-02T12:00:01.000Z"`, ""},
		{`"2030-01-02T12:00:00.123456Z"`, `1893585600123`, ""}, {`1893585600123`, `1893585600`, ""}, {`"2030-01-02T12:00:40Z"`, `"2030-01-02T12:00Z"`, ""},
		{`"2030-01-02"`, `"2030-01-01T22:00:00Z"`, ""}, {`"2030-01-02"`, `"2030-01-01"`, other},
		{`"2030-01-02T14:00:00"`, `"2030-01-02T12:00:00Z"`, ""}, {`"2030-01-02T12:00:00Z"`, `"2030-01-02T12:00:00"`, ""},
		{`"2030-01-02T14:00:00+02:00"`, `"2030-01-02T14:00:00Z"`, shifted}, {`"2030-01-02T14:00:00.5+05:30"`, `"2030-01-02T14:00:00"`, shifted},
		{`"2030-01-02T12:00:00.123456Z"`, `"2030-01-02T12:00:00.125Z"`, other},
	} {
		want := strings.TrimPrefix("due_at "+string(c.want), "due_at ")
		got := describe(Compare([]Row{outboxRow(`{"order": "o1", "due_at": ` + c.inRow + `}`)}, eventWith(`{"dueAt":`+c.inEvent+`,"order":"o1"}`)))
		if strings.TrimPrefix(got, "due_at ") != want {
			t.Errorf("%s became %s: %q, want %q", c.inRow, c.inEvent, got, want)
		}
	}
}

func TestKeysAreMatchedAcrossEnvelopes(t *testing.T) {
	const payload = `{"order": "o1", "id": 9007199254740993, "type": "express", "lines": [{"price": 1.25}, {"price": 2.5}], "buyer": {"name": "Ann"}}`
	const envelope = `{"id":"m-1","type":"com.shop.placed","status":"sent","created_at":"2030-01-02T12:00:03Z","sent_at":"2030-01-02T12:00:03Z",`
	changed := func(old, new string) string { return strings.Replace(payload, old, new, 1) }
	for name, c := range map[string]struct{ body, column, want string }{
		"the stored text":               {body: payload},
		"an envelope":                   {body: envelope + `"data":` + payload + `}`},
		"an envelope around a string":   {body: envelope + `"wrapped":` + fmt.Sprintf("%q", changed("993", "992")) + `}`, want: "id rounded"},
		"an envelope that is flattened": {body: envelope + `"order":"o1"}`},
		"a line":                        {body: envelope + `"data":` + changed("2.5", "2.75") + `}`, want: "lines[].price other"},
		"another object's key":          {body: `{"order":"o1","seller":{"name":"Bob"},"price":3.75}`},
		"a batch":                       {body: `[{"order":"o2","lines":[{"price":9}]},{"order":"o1","lines":[{"price":1.25}]}]`},
		"a column":                      {body: `{"order":"o1","total":3.7}`, column: "total[numeric]:3.75", want: "total rounded"},
		"a column of floats":            {body: `{"order":"o1","total":3.700000047683716}`, column: "total[real]:3.7"},
		"a column with many spellings":  {body: `{"order":"o1","wait":"PT1H"}`, column: "wait[interval]:'01:00:00'"},
		"a column's time zone":          {body: `{"order":"o1","createdAt":"2030-01-02T13:00:00.123Z"}`, want: "created_at shifted"},
		"a column in local time":        {body: `{"order":"o1","createdAt":"2030-01-02T13:00:00.123"}`},
	} {
		m, hasCommonKey := Compare([]Row{outboxRow(payload, c.column)}, eventWith(c.body))
		if got := describe(m, true); got != c.want || !hasCommonKey {
			t.Errorf("%s: %q, want %q; a key in common: %t", name, got, c.want, hasCommonKey)
		}
	}
	if m, hasCommonKey := Compare([]Row{outboxRow(payload)}, eventWith("\x08\x96\x01o1")); m != nil || hasCommonKey {
		t.Errorf("a binary body gives %v, %t", m, hasCommonKey)
	}
}

func TestOnlyTheEventsOwnRowCounts(t *testing.T) {
	own, other := outboxRow(`{"order": "o1", "step": 1}`), Parse(`payload[json]:'{"order": "o1", "step": 2}'`)
	e := eventWith(`{"order":"o1","step":2}`)
	if got := describe(Compare([]Row{own, other}, e)); got != "step other" {
		t.Errorf("with the id in a row: %q", got)
	}
	e.ID = "7"
	if got := describe(Compare([]Row{own}, e)); got != "" {
		t.Errorf("an event that may come from another row: %q", got)
	}
	e.IsFromRows = true
	if got := describe(Compare([]Row{own, other}, e)); got != "" {
		t.Errorf("an event that matches one of two rows: %q", got)
	}
}

func TestTimesThatTheHarnessHasMovedDoNotCount(t *testing.T) {
	rows, e := []Row{outboxRow(`{"order": "o1"}`, "deadline[bigint]:1893585600")}, eventWith(`{"order":"o1","deadline":1893585000,"created_at":"2030-01-02T11:00:00.123Z"}`)
	if describe(Compare(rows, e)) == "" {
		t.Error("the times count as the same")
	}
	if e.HasTimeMoved = true; describe(Compare(rows, e)) != "" {
		t.Error("the moved times count")
	}
}

func TestARowIsReadAsTheServerPrintsIt(t *testing.T) {
	got := Parse(`old-key: id[bigint]:1 new-tuple: id[bigint]:2 "Due ""at"[date]:null tags[text[]]:'{a]:b}' big[text]:unchanged-toast-datum note[character varying]:'it''s x[y]:1'''`)
	want := Row{{"id", "bigint", "2", false}, {`Due "at`, "date", "", true}, {"tags", "text[]", "{a]:b}", false}, {"note", "character varying", "it's x[y]:1'", false}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	written := Parse(`id[bigint]:1 status[smallint]:0 done[boolean]:false tries[integer]:0 sent_at[date]:null`)
	marks := Parse(`id[bigint]:1 status[smallint]:2 done[boolean]:true tries[integer]:3 sent_at[date]:'2030-01-02'`).MarksSince(written)
	if want := []string{"status=2", "done=true", "tries", "sent_at"}; !reflect.DeepEqual(marks, want) {
		t.Errorf("the marks are %v, want %v", marks, want)
	}
}

// No row and no body may crash the comparison or fill the history.
func FuzzCompare(f *testing.F) {
	f.Add(`id[bigint]:1 payload[json]:'{"order":"o1","n":[1e999,"2030-01-02 12:00:00+00"]}'`, `{"data":"{\"order\":\"o1\",\"n\":[0.1,null]}"}`)
	f.Add(`old-key: "a"[b]:' new-tuple: `, `[[[["{"]]]]`)
	f.Fuzz(func(t *testing.T, text, body string) {
		row, e := Parse(text), Event{Body: body, OrderNames: []string{"o1"}, IsFromRows: true}
		if m, _ := Compare([]Row{row}, e); m != nil && (len(m.Key+m.InRow+m.InEvent) > 300 || !utf8.ValidString(m.Key+m.InRow+m.InEvent)) {
			t.Errorf("the mismatch is %+v", m)
		}
		if m, _ := Compare([]Row{{{Name: "payload", Type: "json", Value: " " + body}}}, e); m != nil {
			t.Errorf("a body differs from itself: %+v", m)
		}
	})
}

func TestADecodedEventIsComparedWithCare(t *testing.T) {
	for name, c := range map[string]struct {
		row   Row
		event Event
		want  string
	}{
		"JSON keeps a text":       {outboxRow(`{"speed": "fast"}`), Event{Body: `{"speed":"SPEED_FAST"}`}, "speed " + string(AlterationOther)},
		"a schema has an enum":    {outboxRow(`{"speed": "fast"}`), Event{Body: `{"speed":"SPEED_FAST"}`, HasSchema: true}, ""},
		"a schema has a double":   {outboxRow(`{"n": 9007199254740993}`), Event{Body: `{"n":9007199254740992}`, HasSchema: true}, "n " + string(AlterationRounded)},
		"the row has the bytes":   {outboxRow(`{"n": 1}`, `data[bytea]:'\x0802'`), Event{Body: `{"n":2}`, EncodedBody: []byte{8, 2}}, ""},
		"the row has other bytes": {outboxRow(`{"n": 1}`, `data[bytea]:'\x0801'`), Event{Body: `{"n":2}`, EncodedBody: []byte{8, 2}}, "n " + string(AlterationOther)},
	} {
		c.event.ID = eventID
		if got := describe(Compare([]Row{c.row}, c.event)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
