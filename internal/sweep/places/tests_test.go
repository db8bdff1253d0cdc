package places

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// stackInTests takes lines such as "db.py commit < orders.py save". The service's own folder has the name of a folder of tests.
func stackInTests(text string) StackInTests {
	var lines []report.SourceLine
	for line := range strings.SplitSeq(text, " < ") {
		if file, code, hasCode := strings.Cut(line, " "); hasCode {
			lines = append(lines, report.SourceLine{File: "test/" + file, Text: code})
		}
	}
	return NewStackInTests(lines, "test/")
}

func TestOnlyStepsOfOneCallSayAnythingAboutTheService(t *testing.T) {
	for _, c := range []struct {
		change, event string
		isArranged    bool
	}{
		{"a.py commit < test_a.py place", "a.py insert < test_a.py place", false},
		{"a.py commit < test_a.py create", "a.py insert < test_a.py notify", true},
		{"tests/factory.py save < test_a.py create", "a.py insert", true},
		{"tests/spy.ts query < a.ts commit < a.test.ts place", "a.ts insert < a.test.ts place", false},
		{"a.go commit", "a.go insert < a_test.go place", false},
		{"src/test/java/AIT.java save", "", true},
		{"", "", false},
	} {
		if got := AreArrangedByTest(stackInTests(c.change), stackInTests(c.event)); got != c.isArranged {
			t.Errorf("%s, and then %s: got %v", c.change, c.event, got)
		}
	}
}

func TestTheLinesOfTestsShowWhereTwoStepsPart(t *testing.T) {
	commit, publish := stackInTests("db.py send < db.py run < a.py commit < test_a.py place"), stackInTests("a.py publish < test_a.py place")
	textOf := func(lines []report.SourceLine) string {
		return strings.Join(lists.Map(lines, func(l report.SourceLine) string { return l.Text }), " < ")
	}
	if got := textOf(commit.LinesBeside(publish)) + ", " + textOf(publish.LinesBeside(commit)); got != "send < run < commit, publish" {
		t.Errorf("got %s", got)
	}
}

func TestTheLineOfAnEventIsNotItsHelper(t *testing.T) {
	paid := stackInTests("outbox.py insert < a.py emit(PAID) < test_a.py pay")
	for stack, want := range map[string]string{
		"outbox.py insert < a.py emit(PLACED) < a.py place":          "emit(PLACED)",
		"outbox.py insert < b.py emit(kind) < a.py on(order.placed)": "on(order.placed)",
		"outbox.py insert": "insert",
	} {
		if got := stackInTests(stack).LineOfEvent("order.placed", []StackInTests{paid}); got == nil || got.Text != want {
			t.Errorf("%s: got %v, want %s", stack, got, want)
		}
	}
	if got := stackInTests("test_a.py insert").LineOfEvent("order.placed", nil); got != nil {
		t.Errorf("a fixture has the line %v", got)
	}
}
