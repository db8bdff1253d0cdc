package amqpwire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestWaitingIsBounded(t *testing.T) {
	c := New()
	play(t, c, "> "+do(1, 85, 10, byte(1)))
	one := "> " + publish(1, "", "q", 0) + data(1)
	for range 2 * maxPendingRequests {
		play(t, c, one)
	}
	if len(c.pendingRequests.requests) != maxPendingRequests {
		t.Errorf("%d publishes wait, want %d", len(c.pendingRequests.requests), maxPendingRequests)
	}
	if got := play(t, c, "< "+ack(1, maxPendingRequests, 0)); got != nil {
		t.Errorf("the oldest is not forgotten: %q", got)
	}
	if got, want := play(t, c, "< "+ack(1, maxPendingRequests+1, 1)), []string{fmt.Sprintf("reply #%d publish write", maxPendingRequests+2)}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := play(t, c, "< "+ack(1, 0, 1)); len(got) != maxPendingRequests-1 || len(c.pendingRequests.requests) != 0 {
		t.Errorf("%d publishes are confirmed, want %d", len(got), maxPendingRequests-1)
	}
}

func TestChannelsAreBounded(t *testing.T) {
	c := New()
	for n := range maxChannels {
		play(t, c, "> "+do(n, 20, 10, ""))
	}
	if _, err := c.Read(frame.FromClient, []byte(do(maxChannels, 20, 10, ""))); err == nil || !strings.Contains(err.Error(), "channels") {
		t.Errorf("one channel more: %v", err)
	}
	play(t, c, "> "+do(1, 20, 40, uint16(200), "", uint16(0), uint16(0)), "< "+do(1, 20, 41), "> "+do(maxChannels, 20, 10, ""))
	play(t, c, "< "+do(2, 20, 40, uint16(404), "", uint16(0), uint16(0)), "> "+do(2, 20, 41), "> "+do(maxChannels+1, 20, 10, ""))
}

func TestDeliveriesAreRememberedForAWhile(t *testing.T) {
	c := New()
	for tag := 1; tag <= 2*maxDeliveryTagRanges; tag++ {
		play(t, c, "< "+deliver(1, fmt.Sprint("c", tag), tag, "a")+data(1))
	}
	want := []string{"oneway #513 ack | 1:tag=256", "oneway #514 ack | 1:tag=257 consumer=c257", "oneway #515 ack | 1:tag=512 consumer=c512"}
	if got := play(t, c, "> "+ack(1, 256, 0)+ack(1, 257, 0)+ack(1, 512, 0)); !slices.Equal(got, want) || len(c.channelsByNumber[1].deliveryTagRanges) != maxDeliveryTagRanges {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBodiesUnderWayAreBounded(t *testing.T) {
	c := New()
	// Messages that want their last bytes, on more channels than there is room for.
	const fits, channels = maxBufferedBodyBytes / frame.MaxRead, maxBufferedBodyBytes/frame.MaxRead + 4
	first := strings.Repeat("x", frame.MaxRead-100)
	for n := 1; n <= channels; n++ {
		all := publish(n, "", "q", 0) + data(n, first, "last")
		events(t, c, frame.FromClient, all[:len(all)-len(write(bodyFrame, n, "last"))])
	}
	if c.bufferedBytes != maxBufferedBodyBytes {
		t.Errorf("%d bytes are kept, want %d", c.bufferedBytes, maxBufferedBodyBytes)
	}
	// The first finds no room for its end, and makes room for the others'.
	for n := 1; n <= channels; n++ {
		got := events(t, c, frame.FromClient, write(bodyFrame, n, "last"))
		whole := len(got) == 1 && got[0].Kind == frame.OneWay && strings.HasSuffix(string(got[0].Message.Data), "xlast")
		if want := n > 1 && n <= fits; whole != want {
			t.Errorf("channel %d: the message is whole: %v, want %v", n, whole, want)
		}
	}
	play(t, c, "> "+publish(1, "", "q", 0)+write(headerFrame, 1, pack(uint32(0), uint64(9), uint16(0)))+write(bodyFrame, 1, "a"))
	if c.bufferedBytes != 1 {
		t.Errorf("%d bytes are kept, want 1", c.bufferedBytes)
	}
	play(t, c, "> "+do(1, 20, 41))
	if c.bufferedBytes != 0 {
		t.Errorf("%d bytes are kept when nothing is under way", c.bufferedBytes)
	}
}

func TestLongMessageIsSeenInPart(t *testing.T) {
	const size = 2 * frame.MaxRead
	piece := strings.Repeat("x", size/4)
	for _, pieces := range [][]string{{piece, piece, piece, piece}, {strings.Repeat("x", size)}, {strings.Repeat("x", size-4), "tail"}} {
		got := events(t, New(), frame.FromClient, publish(1, "", "q", 0)+data(1, pieces...))
		last := got[len(got)-1]
		if last.Kind != frame.OneWay {
			t.Fatalf("%d frames: %v", len(pieces), last)
		}
		if d := string(last.Message.Data); strings.Trim(d, "x") != "" || len(d) < frame.MaxRead-framePrefixLength || len(d) > frame.MaxRead {
			t.Errorf("%d frames: %d bytes of data", len(pieces), len(d))
		}
	}
	long := dataWith(1, pack(uint16(0x2000), table(pack("k")+"S"+pack(table(strings.Repeat("v", size))))))
	got := events(t, New(), frame.FromClient, publish(1, "", "q", 0)+long)
	if last := got[len(got)-1]; last.Kind != frame.OneWay || last.Message.Header != nil {
		t.Errorf("a header that is seen in part: %v", last)
	}
}
