package natswire

import (
	"strings"
	"testing"
)

func TestBatches(t *testing.T) {
	atomic := func(reply, more string) string {
		return "> " + data("HPUB o "+reply, "NATS/1.0\r\nNats-Batch-Id: b\r\nNats-Batch-Sequence: "+more+"\r\n\r\n", "x")
	}
	says := func(subject, body string) string { return "< " + data("MSG "+subject+" 1", "", body) }
	fast := func(at string) string { return "> " + data("PUB o i.b.2.ok."+at+".$FI", "", "x") }
	flow := func(at, body string) string { return says("i.b.2.ok."+at+".$FI", body) }
	const end, refusal = `{"stream":"s","seq":9,"batch":"b","count":3}`, `"error":{"err_code":7,"description":"no"}`
	for name, steps := range map[string][][2]string{
		"atomic": {
			{atomic("i", "1"), "request #1 publish b[1..1]"},
			{says("i", ""), "reply #1 publish"},
			{atomic("", "2"), "oneway #2 publish b[2..2]"},
			{atomic("i", "3\r\nNats-Batch-Commit: 1"), "request #3 publish b[3..3]"},
			{says("i", end), "reply #3 publish write b[1..3]"},
		},
		"a server without batches": {
			{atomic("i", "2"), "request #1 publish b[2..2]"},
			{says("i", `{"stream":"s","seq":9}`), "reply #1 publish write b[2..2]"},
		},
		"fast": {
			{fast("1.0"), "request #1 publish b[1..1]"},
			{flow("1.0", `{"type":"ack","seq":0}`), "reply #1 publish"},
			{fast("2.1"), "oneway #2 publish b[2..2]"},
			{fast("3.1"), "oneway #3 publish b[3..3]"},
			{fast("3.4"), "oneway #4 batch ping"},
			{fast("4.3"), "request #5 publish b[4..4]"},
			{flow("2.1", `{"type":"ack","seq":2}`), "push #6 batch ack b[1..2]"},
			{flow("3.1", end), "reply #5 publish write b[1..3]"},
		},
		"fast, with trouble": {
			{fast("5.2"), "request #1 publish b[5..5]"},
			{flow("5.2", `{"type":"gap","last_seq":3,"seq":5}`), "push #2 batch ack error=message 5 of the batch came in place of message 3 b[3..4]"},
			{flow("5.2", `{"type":"err","seq":5,`+refusal+`}`), "push #3 batch ack error=7: no b[5..5]"},
			{flow("2.1", `{`+refusal+`}`), "push #4 batch ack error=7: no b[2..2]"},
			{flow("5.2", `{`+refusal+`}`), "reply #1 publish error=7: no b[5..5]"},
		},
	} {
		c := New()
		for _, step := range steps {
			if got, _, _ := strings.Cut(play(t, c, step[0])[0], " |"); got != step[1] {
				t.Errorf("%s: %q is %q, want %q", name, step[0], got, step[1])
			}
		}
	}
}
