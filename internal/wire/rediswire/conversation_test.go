package rediswire

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// pushesOnly takes each element of an LPUSH for a message.
type pushesOnly struct{}

func (pushesOnly) Intent(_ int, commands []Command) (intent Intent) {
	for i, c := range commands {
		for _, text := range c.After("lpush").From(1) {
			intent.Actions = append(intent.Actions, Action{Label: label.Publish, Message: &frame.Message{Data: []byte(text)}, Answers: brokers.Acknowledged, CommandIndex: i})
		}
	}
	return intent
}

func (pushesOnly) Deliveries([]Source, Value) []*frame.Message { return []*frame.Message{{}} }

func encode(commands string) (p []byte) {
	for text := range strings.SplitSeq(commands, ";") {
		p = append(p, Command(strings.Fields(text)).Encode()...)
	}
	return p
}

// dialogue is what a client sends, what the server gets and answers, and how the reply to its publish begins.
type dialogue struct{ sent, forwarded, answer, outcome string }

func dialogues() []dialogue {
	confirm := func(marker, kind string, count int) string {
		return fmt.Sprintf("%s3\r\n+%s\r\n+a\r\n:%d\r\n", marker, kind, count)
	}
	const transaction, queued = "MULTI;GET k;LPUSH q a;EXEC", "+OK\r\n+QUEUED\r\n+QUEUED\r\n"
	return []dialogue{
		{sent: "LPUSH q a", answer: ":1\r\n", outcome: "ok"},
		{sent: "LPUSH q a", answer: ">2\r\n+invalidate\r\n_\r\n-WRONGTYPE\r\n", outcome: "WRONGTYPE"},
		{sent: "LPUSH q !OOM", forwarded: "PING", answer: ">2\r\n+invalidate\r\n_\r\n+PONG\r\n", outcome: "OOM"},
		{sent: transaction, answer: queued + "*2\r\n-WRONGTYPE\r\n:1\r\n", outcome: "ok"},
		{sent: transaction, answer: queued + "*2\r\n_\r\n-WRONGTYPE\r\n", outcome: "WRONGTYPE"},
		{sent: transaction, answer: queued + "*-1\r\n", outcome: "the"},
		{sent: "MULTI;LPUSH q !READONLY;EXEC", forwarded: "MULTI;LPUSH q !READONLY;DISCARD", answer: "+OK\r\n+QUEUED\r\n+OK\r\n", outcome: "EXECABORT"},
		{sent: "MULTI;LPUSH q a;DISCARD", answer: "+OK\r\n+QUEUED\r\n+OK\r\n"},
		{sent: "LRANGE q 0 -1", answer: string(encode("message a b"))},
		{sent: "SUBSCRIBE a b;UNSUBSCRIBE", answer: confirm("*", "subscribe", 1) + confirm("*", "subscribe", 2) + string(encode("message a b")) + confirm("*", "unsubscribe", 1) + confirm("*", "unsubscribe", 0)},
		{sent: "SUBSCRIBE a", answer: confirm(">", "subscribe", 1)},
		{sent: "SUBSCRIBE", answer: "-ERR wrong number of arguments\r\n"},
		{sent: "AUTH secret;HELLO 3 AUTH ann secret", forwarded: "AUTH default any;HELLO 3 AUTH default secret", answer: "+OK\r\n%0\r\n"},
	}
}

func TestEachPublishOfAPipelineGetsItsOwnReply(t *testing.T) {
	for seed := range 300 {
		var sent [2][]byte
		var wantForwarded []byte
		var got, want []string
		for _, x := range rapid.SliceOfN(rapid.SampledFrom(dialogues()), 1, 12).Example(seed) {
			sent = [2][]byte{append(sent[frame.FromClient], encode(x.sent)...), append(sent[frame.FromServer], x.answer...)}
			wantForwarded, want = append(wantForwarded, encode(cmp.Or(x.forwarded, x.sent))...), append(want, strings.Fields(x.outcome)...)
		}
		codec := New(pushesOnly{})
		d := &wiretest.Driver{Codec: codec}
		for dir, p := range sent {
			for chunk := range slices.Chunk(p, 1+seed%40) {
				if err := d.Send(frame.Direction(dir), chunk); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		}
		for _, reply := range d.Replies {
			got = append(got, strings.Fields(reply)[1])
		}
		if !slices.Equal(got, want) || d.Take(frame.FromClient) != string(wantForwarded) || len(codec.unanswered) > 0 {
			t.Fatalf("seed %d: %q gives %q, want %q", seed, sent, got, want)
		}
	}
}

func TestASkipEndsWithABlockingCommand(t *testing.T) {
	for command, want := range map[string]time.Duration{
		"BRPOP q 5": 5 * time.Second, "XREAD BLOCK 3000 STREAMS s $": 3 * time.Second, "BRPOP q 0": 0, "GET 5": 0,
		"BRPOP high low 1": time.Second, "BRPOP high low high\x06\x163 low\x06\x163 1": 0,
	} {
		c := New(pushesOnly{})
		if _, err := c.Read(frame.FromClient, encode(command)); err != nil || c.Pace().MaxQuiet != want {
			t.Errorf("%s: %v, %v", command, c.Pace().MaxQuiet, err)
		}
	}
}

func TestDecodingEndsWithTheReplies(t *testing.T) {
	for command, ends := range map[string]bool{"MONITOR": true, "CLIENT REPLY SKIP": true, "CLIENT REPLY ON": false} {
		if _, err := New(pushesOnly{}).Read(frame.FromClient, []byte(command+"\r\n")); (err != nil) != ends {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestAnExpectedErrorIsNoFailure(t *testing.T) {
	for _, x := range []dialogue{
		{sent: "CLIENT SETINFO", answer: "ERR"}, {sent: "EVALSHA 1 0", answer: "NOSCRIPT"},
		{sent: "EVALSHA 1 0", answer: "ERR", outcome: "ERR"}, {sent: "EVALSHA 1 0 LPUSH q a", answer: "NOSCRIPT", outcome: "NOSCRIPT"},
	} {
		c := New(pushesOnly{})
		_, _ = c.Read(frame.FromClient, encode(x.sent))
		if events, err := c.Read(frame.FromServer, []byte("-"+x.answer+"\r\n")); err != nil || events[0].Error != x.outcome {
			t.Errorf("%+v: %+v, %v", x, events, err)
		}
	}
}

// The driver panics if the client would get a part of a frame.
func FuzzConversation(f *testing.F) {
	for _, x := range dialogues() {
		f.Add(encode(x.sent), []byte(x.answer))
	}
	f.Fuzz(func(t *testing.T, requests, replies []byte) {
		d := &wiretest.Driver{Codec: New(pushesOnly{})}
		_, _ = d.Send(frame.FromClient, requests), d.Send(frame.FromServer, replies)
		if got := d.Take(frame.FromServer); !slices.Contains(requests, '!') && !strings.HasPrefix(string(replies), got) {
			t.Errorf("without a refusal, the client gets %q for %q", got, replies)
		}
	})
}
