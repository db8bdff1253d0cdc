package report

import (
	"strings"
	"testing"
)

func TestFitPaths(t *testing.T) {
	const line = "  at app.0/postgres src/main/java/shop/Relay.java:7"
	for width, want := range map[int]string{
		len(line):     line,
		len(line) - 2: "  at app.0/postgres src/.../shop/Relay.java:7",
		10:            "  at app.0/postgres src/.../Relay.java:7",
	} {
		if got := fitPaths(line, width); got != want {
			t.Errorf("in %d columns: got %q, want %q", width, got, want)
		}
	}
}

func TestOnlyACommandIsWiderThanTheScreen(t *testing.T) {
	folder := strings.Repeat("orders/", 20)
	r := resultWithFindings(lossBy(killOfApp, "no-outbox-row", func(f *Finding) {
		f.Scenario, f.Places = folder+"lost.yaml", []Place{{Action: "marked", Lines: []SourceLine{{File: folder + "Relay.java", Number: 7}}}}
	}))
	r.Target = folder + "outbox.yaml"
	screen := writtenBy(t, writePlainScreen, r)
	checkWidth(t, screen)
	for _, want := range []string{"/outbox.yaml has 1 bug", "/Relay.java:7\n", "outboxtest replay " + folder + "lost.yaml"} {
		if !strings.Contains(screen, want) {
			t.Errorf("no %q in\n%s", want, screen)
		}
	}
	if !strings.Contains(pageOf(t, r), folder+"Relay.java:7") {
		t.Error("the full report lacks the whole path")
	}
}
