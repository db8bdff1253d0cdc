package footprint

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAGuestIsNotJudgedByAGuessAboutACommitsAuthor(t *testing.T) {
	const invoice = "insert invoices ref=o1"
	for name, c := range map[string]struct {
		effect              string
		commits             []string
		times, unattributed int
	}{
		"once":                 {"insert invoices", []string{invoice}, 1, 0},
		"never":                {"insert invoices", nil, 0, 0},
		"twice":                {"insert invoices", []string{invoice, invoice}, 2, 0},
		"perhaps once":         {"insert invoices", []string{"app " + invoice}, 1, 1},
		"perhaps twice":        {"insert invoices", []string{invoice, "app " + invoice}, 1, 1},
		"with a new order":     {"insert invoices", []string{invoice, "app insert orders ref=o2, " + invoice}, 1, 0},
		"the value, by anyone": {"set orders.status = done", []string{"app update orders ref=o1 status=done"}, 1, 0},
		"another value":        {"set orders.status = done", []string{"app update orders ref=o1 status=sent"}, 0, 0},
	} {
		effect, err := manifest.ParseEffect(c.effect)
		if err != nil {
			t.Fatal(err)
		}
		r, f := recordOf(append([]string{"get 1"}, c.commits...)...), manifest.Footprint{"": {effect}}
		r.OrderTable = "orders"
		for i := range r.Commits {
			r.Commits[i].IsOfHost = true
		}
		if o := CountOfGuest(r, f)[0]; o.Times != c.times || len(o.Unattributed) != c.unattributed {
			t.Errorf("%s: the outcome is %+v", name, o)
		}
	}
}

func TestAContestedCommitProvesNoWrongCount(t *testing.T) {
	const invoice = "insert invoices ref=o1"
	effect, err := manifest.ParseEffect("insert invoices")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		commits             []string // the last one is contested
		times, unattributed int
	}{
		"once":           {[]string{invoice, "app " + invoice}, 1, 0},
		"perhaps never":  {[]string{"app " + invoice}, 1, 1},
		"never":          {[]string{"app insert audit ref=o1"}, 0, 0},
		"perhaps twice":  {[]string{invoice, invoice}, 1, 1},
		"at least twice": {[]string{invoice, invoice, "app " + invoice}, 2, 0},
	} {
		r := recordOf(append([]string{"get 1"}, c.commits...)...)
		r.Commits[len(r.Commits)-1].IsContested = true
		if o := CountAmongRivals(r, manifest.Footprint{"": {effect}})[0]; o.Times != c.times || len(o.Unattributed) != c.unattributed {
			t.Errorf("%s: the outcome is %+v", name, o)
		}
	}
}
