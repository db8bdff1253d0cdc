package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestACopiedScenarioFindsItsManifest(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(path, text string) {
		t.Helper()
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	const saved = "shop/.outboxtest/failures/lost.yaml"
	for _, path := range []string{"outbox.yaml", "shop/outbox.yaml", "other/.git", saved} {
		write(path, "")
	}
	err := Save(saved, Scenario{Target: "shop/outbox.yaml", Workload: []Step{{Place: &Order{Order: "o1"}}}})
	text, readErr := os.ReadFile(saved)
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	ofEarlierRelease := strings.Replace(string(text), "outbox.yaml", "../../outbox.yaml", 1)
	for _, c := range []struct{ path, text, want string }{
		{saved, string(text), "shop/outbox.yaml"},
		{"shop/tests/lost.yaml", string(text), "shop/outbox.yaml"},
		{"shop/src/test/outbox/lost.yaml", ofEarlierRelease, "shop/outbox.yaml"},
		{"other/tests/lost.yaml", string(text), "other/tests/outbox.yaml"}, // the search stays inside the repository
	} {
		write(c.path, c.text)
		if s, err := Load(c.path); err != nil || s.Target != c.want {
			t.Errorf("%s names %q, %v; want %s", c.path, s.Target, err, c.want)
		}
	}
}

func TestPointsWithMeanings(t *testing.T) {
	const head = "version: 1\nworkload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}]\nfaults:\n  - do: kill\n    at: "
	for point, wantErr := range map[string]string{
		`app.0/postgres "commit" of "insert orders" for o1 #2 unanswered`:          "",
		`consumers.billing.0/postgres "rollback" of "update line items" #1 before`: "",
		`relay.*/broker "publish" for pay(o1) #1 after`:                            "",
		`relay.0/broker "publish" for o2 #1 after`:                                 "no step for o2",
		`relay.0/broker "publish" of "insert orders" #1 after`:                     `belongs to "commit"`,
		`app.0/postgres "commit" of "orders" #1 after`:                             "not a verb and a table",
	} {
		s, err := Parse([]byte(head + point))
		if wantErr != "" {
			if err == nil || !strings.Contains(err.Error(), wantErr) {
				t.Errorf("%s: got %v, want an error with %q", point, err, wantErr)
			}
			continue
		}
		onOneLine, lineErr := faults.ParseFault("kill at " + point)
		if err := errors.Join(err, lineErr); err != nil {
			t.Fatal(err)
		}
		if got := *s.Faults[0].At; got.String() != point || got != *onOneLine.At {
			t.Errorf("%s is read as %s from a file, and as %s from a line", point, got, onOneLine.At)
		}
	}
}
