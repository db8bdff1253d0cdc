package places

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestTheLinesTellTheTwoStepsApart(t *testing.T) {
	update := play("update orders").Exchanges()[0]
	stackOf := func(text string) stack {
		s := stack{exchange: update}
		for line := range strings.SplitSeq(text, " < ") {
			s.lines = append(s.lines, report.SourceLine{Text: line})
		}
		return s
	}
	for _, c := range []struct{ own, other, want string }{
		{`execute < retry < run("UPDATE orders SET") < handle < main`, "", `run("UPDATE orders SET") < handle`},
		{`execute < retry < run("UPDATE drafts SET") < handle < main`, "", "execute < retry"},
		{`execute < run("UPDATE orders SET") < handle`, "", `execute < run("UPDATE orders SET")`},
		{"commit < retry < save order < serve", "commit < retry < save event < serve", "save order < serve"},
		{"flush < save < apply < handle < main", "ack < handle < main", "flush < save < apply"},
		{"flush < save < apply < handle < main", "ack < other thread", "flush < save"},
		{"commit < retry < save", "commit < retry < save", "commit < retry"},
	} {
		var got []string
		for _, l := range stackOf(c.own).linesBeside(stackOf(c.other)) {
			got = append(got, l.Text)
		}
		if text := strings.Join(got, " < "); text != c.want {
			t.Errorf("%s beside %s: got %s, want %s", c.own, c.other, text, c.want)
		}
	}
	if lines := (stack{exchange: &history.Exchange{}}).linesBeside(stack{}); len(lines) > 0 {
		t.Errorf("a step without lines has %v", lines)
	}
}
