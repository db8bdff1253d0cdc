package docs

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/properties"
)

var update = flag.Bool("update", false, "write reference/rules.md anew")

func TestTheReferenceIsThatOfTheCode(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Rules and causes\n\n`go test ./docs -update` writes this page from the code.\n\n## Rules\n\n")
	item := func(name, text string) {
		b.WriteString(strings.Join(report.Wrap("", "- **"+name+"**: "+text), "\n") + "\n")
	}
	for _, r := range properties.All() {
		if !r.Always {
			r.Name += ", when claimed"
		}
		item(r.Name, r.About)
	}
	b.WriteString("\n## Causes\n\n")
	b.WriteString("A report may word a cause more exactly. For example, retries that run out are `marked-without-ack`\n" +
		"if the row then leaves the outbox, as for a dead-letter table, and `retries-run-out` if it stays.\n\n")
	causes := story.Causes()
	for i, c := range causes {
		// A cause may have several wordings, and the page needs only one.
		if !slices.ContainsFunc(causes[i+1:], func(later story.Cause) bool { return later.Name == c.Name }) {
			item(c.Name, c.What+" "+c.Mend)
		}
	}
	b.WriteString("\n## Settings for silent connections\n\nThe fix for `no-timeout` names these settings if the traffic shows which library the role uses.\n\n")
	for _, c := range story.Clients() {
		item(c.Name, c.Fix)
	}
	if *update {
		if err := os.WriteFile("reference/rules.md", []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if page, err := os.ReadFile("reference/rules.md"); err != nil || string(page) != b.String() {
		t.Errorf("reference/rules.md is out of date: go test ./docs -update (%v)", err)
	}
}

// The glossary lists the faults, and the page on scenarios explains each in a row of its table.
func TestThePagesHaveEveryFault(t *testing.T) {
	for path, before := range map[string]string{"reference/glossary.md": `(?m)^\| fault \|.*`, "reference/scenario.md": `(?m)^\| `} {
		page, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range faults.Kinds() {
			if !regexp.MustCompile(before + "`" + string(k.Kind) + "[` ]").Match(page) {
				t.Errorf("%s lacks the fault %s", path, k.Kind)
			}
		}
	}
}
