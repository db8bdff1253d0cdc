package amqpwire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// confirmOnChannel1 is confirm.select with the flag no-wait.
var confirmOnChannel1 = do(1, 85, 10, byte(1))

func mandatory(body string) string { return publish(1, "orders", "k", 1) + data(1, body[:1], body[1:]) }

func nack(tag int) string { return do(1, 60, 120, uint64(tag), byte(0)) }

// pass sends frames through the codec, and checks what the server and the client then get.
func pass(t *testing.T, d *wiretest.Driver, dir frame.Direction, frames, toServer, toClient string) {
	t.Helper()
	if err := d.Send(dir, []byte(frames)); err != nil {
		t.Fatal(err)
	}
	if got := d.Take(frame.FromClient); got != toServer {
		t.Fatalf("the server gets\n%q, want\n%q", got, toServer)
	}
	if got := d.Take(frame.FromServer); got != toClient {
		t.Fatalf("the client gets\n%q, want\n%q", got, toClient)
	}
}

func withConfirms(t *testing.T) *wiretest.Driver {
	d := &wiretest.Driver{Codec: New()}
	pass(t, d, frame.FromClient, confirmOnChannel1, confirmOnChannel1, "")
	return d
}

func TestConfirmsKeepTheClientsTagsAfterANack(t *testing.T) {
	d, good, refused := withConfirms(t), mandatory("ok"), mandatory("!nack")
	pass(t, d, frame.FromClient, good+refused+refused+good+good+good+good, strings.Repeat(good, 5), nack(2)+nack(3))
	pass(t, d, frame.FromServer, ack(1, 3, 0), "", ack(1, 5, 0))
	pass(t, d, frame.FromServer, ack(1, 2, 1), "", ack(1, 1, 0)+ack(1, 4, 0))
	pass(t, d, frame.FromServer, ack(1, 5, 1), "", ack(1, 7, 1))
	pass(t, d, frame.FromServer, ack(2, 5, 1), "", ack(2, 5, 1))
	if want := []string{"#3 nack", "#4 nack", "#6 ok", "#2 ok", "#5 ok", "#7 ok", "#8 ok"}; !slices.Equal(d.Replies, want) {
		t.Errorf("the replies are %q, want %q", d.Replies, want)
	}
}

func TestANackWaitsForTheEndOfADelivery(t *testing.T) {
	d := withConfirms(t)
	pass(t, d, frame.FromServer, deliver(1, "c", 1, "k"), "", deliver(1, "c", 1, "k"))
	pass(t, d, frame.FromClient, mandatory("!nack"), "", "")
	pass(t, d, frame.FromServer, data(1, "x"), "", data(1, "x")+nack(1))
}

func TestAReturnHasTheMessageAndIsConfirmed(t *testing.T) {
	returned := do(1, 60, 50, uint16(312), "NO_ROUTE", "orders", "k") + data(1, "!", "return")
	d := withConfirms(t)
	pass(t, d, frame.FromClient, mandatory("!return"), "", returned+ack(1, 1, 0))
	if want := []string{"#2 unroutable (312: NO_ROUTE)"}; !slices.Equal(d.Replies, want) {
		t.Errorf("the replies are %q, want %q", d.Replies, want)
	}
	pass(t, &wiretest.Driver{Codec: New()}, frame.FromClient, mandatory("!return"), "", returned)
}

func TestTheBrokerIsMadeToCloseTheChannel(t *testing.T) {
	closeWith := func(code uint16, text string) string { return do(1, 20, 40, code, text, uint16(60), uint16(40)) }
	standIn := do(1, 40, 10, uint16(0), missingExchange, "direct", byte(1), table(""))
	const missing = "NOT_FOUND - no exchange 'orders'"
	for reason, want := range map[string]struct{ text, mark string }{
		"NOT_FOUND - no exchange '" + missingExchange + "'": {missing, " (channel-closed)"},
		"NOT_FOUND - no queue 'q'":                          {"NOT_FOUND - no queue 'q'", ""},
	} {
		d := withConfirms(t)
		pass(t, d, frame.FromClient, mandatory("!channel-closed")+mandatory("ok"), standIn+mandatory("ok"), "")
		pass(t, d, frame.FromServer, closeWith(404, reason), "", closeWith(404, want.text))
		if failure := " 404: " + want.text + want.mark; !slices.Equal(d.Replies, []string{"#2" + failure, "#3" + failure}) {
			t.Errorf("after %q, the replies are %q", reason, d.Replies)
		}
	}
}

func TestABlockedConnectionPassesOnlyHeartbeats(t *testing.T) {
	for _, asks := range []byte{0, 1} {
		d := withConfirms(t)
		startOk := do(0, 10, 11, table(pack("capabilities")+"F"+pack(table(pack("connection.blocked")+"t"+pack(asks)))))
		blocked, unblocked := strings.Repeat(do(0, 10, 60, "low on memory"), int(asks)), strings.Repeat(do(0, 10, 61), int(asks))
		pass(t, d, frame.FromClient, startOk+mandatory("!blocked")+beat+ack(2, 1, 0), startOk+beat, blocked)
		d.Codec.(frame.RefusalEnder).EndRefusal("blocked")
		pass(t, d, frame.FromClient, mandatory("ok"), mandatory("!blocked")+ack(2, 1, 0)+mandatory("ok"), unblocked)
	}
}

func TestPublishesThatCannotBeRefused(t *testing.T) {
	for sent, want := range map[string]string{
		mandatory("!nack"):           "on a channel with confirms",
		mandatory("!channel-closed"): "with confirms or in a transaction",
		confirmOnChannel1 + publish(1, "orders", "k", 0) + data(1, "!return"): "a mandatory publish",
		do(1, 90, 10) + mandatory("!return"):                                  "outside a transaction",
	} {
		d := &wiretest.Driver{Codec: New()}
		pass(t, d, frame.FromClient, sent, sent, "")
		if !strings.Contains(fmt.Sprint(d.WhyNotRefused), want) {
			t.Errorf("the reasons are %q, want %q", d.WhyNotRefused, want)
		}
	}
}

func FuzzRefusals(f *testing.F) {
	for _, with := range []string{"nack", "return", "channel-closed", "blocked", "too-large"} {
		s := says(nil, frame.FromClient, confirmOnChannel1+mandatory("ok")+mandatory("!"+with)+mandatory("ok"))
		f.Add(says(s, frame.FromServer, ack(1, 2, 1)+do(1, 20, 40, uint16(404), missingExchange, uint32(0))))
	}
	f.Fuzz(func(_ *testing.T, script []byte) { (&wiretest.Driver{Codec: New()}).Play(script) })
}
