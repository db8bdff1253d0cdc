package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func readerOf(t testing.TB, rules EventRules) *EventReader {
	t.Helper()
	reader, err := CompileEvent(rules)
	if err != nil {
		t.Fatal(err)
	}
	return reader
}

func TestWhatTheRulesOverlook(t *testing.T) {
	const batch = `{"events":[{"id":1,"order":"o1"},{"id":2,"order":"o2"}]}`
	first := EventRules{Order: "body:$.events[0].order", ID: "body:$.events[0].id"}
	byKey := EventRules{Order: "key", ID: "key"}
	placed := EventRules{Order: "body:$.order", ID: "body:$.id", When: "body:$.type == placed"}
	for name, c := range map[string]struct {
		rules      EventRules
		body, want string
	}{
		"the rest of a batch":     {first, batch, "[{o2 body:$.events}]"},
		"a batch that is read":    {EventRules{Each: "body:$.events", Order: "body:$.order", ID: "body:$.id"}, batch, "[]"},
		"the ids of rows":         {first, `{"events":[{"id":1,"order":7},{"id":2,"order":8}]}`, "[{8 body:$.events}]"},
		"two events of one order": {first, strings.ReplaceAll(batch, "o2", "o1"), "[{o1 body:$.events}]"},
		"two lines of one order":  {EventRules{Order: first.Order, ID: "key"}, strings.ReplaceAll(batch, "o2", "o1"), "[]"},
		"a batch behind a key":    {byKey, batch, "[{o2 body:$.events}]"},
		"NDJSON behind a key":     {byKey, "{\"a\":\"o1\"}\n{\"a\":\"o2\"}", "[{o2 body:$}]"},
		"a text":                  {byKey, "o1,o2," + UUID("o3"), "[{o2 } {o3 }]"},
		"the previous order":      {byKey, `{"order":"o1","previous":"o2"}`, "[]"},
		"an excluded envelope":    {placed, `{"all":[{"type":"placed","id":2,"order":"o2"}]}`, "[{o2 body:$.all}]"},
		"excluded elements":       {placed, `{"all":[{"type":"audit","id":2,"order":"o2"}]}`, "[]"},
	} {
		got := readerOf(t, c.rules).Overlooked(Message{Key: "o1", Body: []byte(c.body)}, NewOrderFinder([]string{"o1", "o2", "o3"}), strings.TrimSpace)
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestEachLineOfNDJSONIsAnEvent(t *testing.T) {
	const one, two = `{"id":1,"order":"o1"}`, `{"id":2,"order":"o2"}`
	for name, c := range map[string]struct{ each, id, body, want string }{
		"without a key":         {"", "body:$.id", one + "\r\n\n" + two + "\n", "o1 o2"},
		"with each":             {"body:$", "key", one + "\n" + two, "o1 o2"},
		"one line with each":    {"body:$", "key", one + "\n", "o1"},
		"an array in each line": {"body:$.a", "key", `{"a":[` + one + "]}\n" + `{"a":[` + two + "]}", "o1 o2"},
		"one id for all lines":  {"", "key", one + "\n" + two, "unread"},
		"a line is cut off":     {"", "body:$.id", one + "\n" + two[:9], "unread"},
		"a line has no order":   {"", "body:$.id", one + "\n{}", "o1 unread"},
	} {
		var got []string
		for _, e := range readerOf(t, EventRules{Each: c.each, Order: "body:$.order", ID: c.id}).Events(Message{Key: "k", Body: []byte(c.body)}) {
			if e.Err != nil {
				e.Order = "unread"
			}
			got = append(got, e.Order)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}

func FuzzBatches(f *testing.F) {
	f.Add("{\"a\":[{\"order\":\"o1\"},\"o2\"]}\n{\"order\":\"o2\"}\n")
	orders := NewOrderFinder([]string{"o1", "o2"})
	readers := []*EventReader{
		readerOf(f, EventRules{Order: "body:$.a[0].order", ID: "key + body:$.a[0].order"}),
		readerOf(f, EventRules{Each: "body:$", Order: "key", ID: "key", When: "body:$.order != o2"}),
	}
	f.Fuzz(func(t *testing.T, body string) {
		for _, reader := range readers {
			for _, o := range reader.Overlooked(Message{Key: "o1", Body: []byte(body)}, orders, strings.TrimSpace) {
				if o.Order == "" {
					t.Errorf("%+v names no order", o)
				}
			}
		}
	})
}
