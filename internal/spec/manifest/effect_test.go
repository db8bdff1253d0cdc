package manifest

import "testing"

func TestParseEffect(t *testing.T) {
	for text, want := range map[string]Effect{
		"insert  lines x3":             {Verb: Insert, Table: "lines", Times: 3},
		"adjust stock.quantity":        {Verb: Adjust, Table: "stock", Column: "quantity", Times: 1},
		"set Order.status = 'on hold'": {Verb: Set, Table: "Order", Column: "status", Value: "on hold", Times: 1},
	} {
		if got, err := ParseEffect(text); got != want || err != nil {
			t.Errorf("%q: got %#v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "update stock", "adjust stock", "insert public.lines", "delete carts x2", "insert lines x0"} {
		if got, err := ParseEffect(text); err == nil {
			t.Errorf("%q is taken for %s", text, got)
		}
	}
}

func FuzzParseEffect(f *testing.F) {
	f.Add("set orders.status = 'paid'")
	f.Add("adjust stock.n x2")
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseEffect(text)
		if err != nil {
			return
		}
		if again, err := ParseEffect(e.String()); again != e || err != nil {
			t.Errorf("%#v is read back as %#v, %v", e, again, err)
		}
	})
}

func TestTheFirstFieldThatAnEventHasNamesItsOrder(t *testing.T) {
	reader, err := CompileEvent(EventRules{Order: "body:$.order_id or body:$.id", ID: "topic"})
	if err != nil {
		t.Fatal(err)
	}
	for body, want := range map[string]string{`{"id":"o1"}`: "o1", `{"id":"label","order_id":"o2"}`: "o2", `{}`: ""} {
		if got := reader.Events(Message{Topic: "shop", Body: []byte(body)})[0]; got.Order != want || (got.Err != nil) != (want == "") {
			t.Errorf("%s: got %+v, want %q", body, got, want)
		}
	}
}
