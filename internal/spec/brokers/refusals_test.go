package brokers

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestDefaultRefusalsExistAndAreNotThePoisonError(t *testing.T) {
	for _, d := range All() {
		if d.IsAbsent {
			continue
		}
		if !d.CanRefuse(d.PoisonRefusal, Acknowledged) || d.CanRefuse(d.PoisonRefusal, 0) {
			t.Errorf("%s: the poison error %q must fit a publish that is acknowledged, and no publish without an answer", d.Kind, d.PoisonRefusal)
		}
		for _, name := range d.DefaultRefusals {
			if _, err := d.Refusal(name); err != nil || name == d.PoisonRefusal {
				t.Errorf("%s: %q cannot be a default: %v", d.Kind, name, err)
			}
		}
	}
}

func TestTheDocsListEveryRefusal(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/refusals.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range All() {
		for _, r := range d.Refusals() {
			if row := fmt.Sprintf("| `%s` | %s |", r.Name, r.About); !strings.Contains(string(page), row) {
				t.Errorf("docs/reference/refusals.md lacks the row\n%s", row)
			}
		}
	}
}

func TestFaultsAreCheckedAndCompleted(t *testing.T) {
	const publish = `refuse at relay.0/broker "publish" #1 before, with `
	for text, want := range map[string]string{
		publish + "nack":                                          publish + "nack",
		publish + "blocked":                                       publish + "blocked, for 1s",
		publish + "blocked, for 3s":                               publish + "blocked, for 3s",
		publish + "blocked, for the connection":                   "blocked must end",
		publish + "throttling":                                    `RabbitMQ does not refuse a publish with "throttling": use one of nack, return,`,
		`refuse at app.0/postgres "commit" #1 before, with 40001`: "with 40001",
	} {
		f, err := faults.ParseFault(text)
		if err != nil {
			t.Fatal(err)
		}
		got := Of(RabbitMQ).WithDefaultTime(f).String()
		if err := Of(RabbitMQ).CheckFault(f); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
