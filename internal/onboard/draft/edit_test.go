package draft

import "testing"

func TestSetChangesOnlyItsKey(t *testing.T) {
	for before, want := range map[string]string{
		"a:\n  # why\n  b: [x]\n\n  # next\n  c: 1\n":         "a:\n  # why\n  b: [new]\n\n  # next\n  c: 1\n",
		"a: # note\r\n    'b':\r\n    - x\r\n    - y\r\nb: 1": "a: # note\r\n    b: [new]\r\nb: 1\r\n",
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
