package draft

import (
	"cmp"
	"strings"
	"testing"
)

func TestSetChangesOnlyItsKey(t *testing.T) {
	for before, want := range map[string]string{
		"a:\n  # why\n  b: [x]\n\n  # next\n  c: 1\n":         "a:\n  # why\n  b: [new]\n\n  # next\n  c: 1\n",
		"a: # note\r\n    'b':\r\n    - x\r\n    - y\r\nb: 1": "a: # note\r\n    'b':\r\n    - new\r\nb: 1\r\n",
		"a:\n  c:\n    b: 1\n\nd: 2\n":                        "a:\n  c:\n    b: 1\n  b: [new]\n\nd: 2\n",
		"---\nd: 2\n":                                         "---\nd: 2\na:\n  b: [new]\n",
	} {
		if got, ok := Set(before, "a.b", []string{"new"}); !ok || got != want {
			t.Errorf("%q became %q, want %q", before, got, want)
		}
	}
	if got, ok := Set("a: {b: [x], c: 1}\n", "a.b", []string{"new"}); ok {
		t.Errorf("a mapping in braces became %q", got)
	}
}

func TestSetKeepsCommasAndComments(t *testing.T) {
	routes := map[string]map[string]any{"POST /a": {"owes": []string{"x", "v"}}, "POST /a #2": {"owes": []string{"z"}, "key": "none"}}
	const second = "  'POST /a #2':\n    key: none\n    owes: [z]\n"
	for _, c := range []struct{ name, before, want string }{
		{"nothing differs", "  # a\n  \"POST /a\": {owes: [ x,v ]}  # b\n" + second, ""},
		{"a new route", "  POST /a:  # a\n    owes: [x, v]  # b\n", "  POST /a:  # a\n    owes: [x, v]  # b\n" + second},
		{"a longer list", "  POST /a:\n    # a\n    owes: ['x'] # b # c\n" + second, "  POST /a:\n    # a\n    owes: [x, v] # b # c\n" + second},
		{"no comment", "  POST /a:\n    owes: ['x #1']\n" + second, "  POST /a:\n    owes: [x, v]\n" + second},
		{"items on lines", "  POST /a:\n    owes:\n    # a\n    - x # b\n    - w\n" + second, "  POST /a:\n    owes:\n    # a\n    - x # b\n    - v\n" + second},
		{"brackets on lines", "  POST /a:\n    owes: [\n      x, # a\n      ]\n" + second, "  POST /a:\n    # a\n    owes: [x, v]\n" + second},
		{"a bracket at the margin", "  POST /a:\n    owes: [\n      x\n    ]\n" + second, "  POST /a:\n    owes: [x, v]\n" + second},
		{"a key that has gone", "  POST /a:b:\n    owes: [w]\n  POST /a:\n    owes: [x, v]\n" + second, "  POST /a:\n    owes: [x, v]\n" + second},
	} {
		got, ok := Set("routes:\n"+c.before, "routes", routes)
		if want := "routes:\n" + cmp.Or(c.want, c.before); !ok || got != want {
			t.Errorf("%s: got\n%swant\n%s", c.name, got, want)
		}
	}
}

func TestARenamedKeyKeepsItsPlaceAndItsComments(t *testing.T) {
	const text = "other:\r\n  POST /a: 1\r\nroutes:\r\n  # paid\r\n  POST /a: # first\r\n    owes: [x]\r\n"
	want := strings.Replace(text, "POST /a: #", "'POST /b/{id}': #", 1)
	if got := Rename(text, "routes", "POST /a", "POST /b/{id}"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := Rename(text, "routes", "owes", "due"); got != text {
		t.Errorf("a deeper key was renamed: %q", got)
	}
}
