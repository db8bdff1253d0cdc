package kafkawire

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func fetchThatWaits(version int16, milliseconds int32) []byte {
	r := kmsg.NewPtrFetchRequest()
	r.MaxWaitMillis, r.MinBytes = milliseconds, 1
	return ask(1, version, r).f
}

func TestOnlyTheWaitOfALongFetchIsShortened(t *testing.T) {
	for version := range kmsg.NewPtrFetchRequest().MaxVersion() + 1 {
		for wait, want := range map[int32]int32{500: 20, 5: 5} {
			if got := fresh().ShortenPoll(fetchThatWaits(version, wait), 20*time.Millisecond); !bytes.Equal(got, fetchThatWaits(version, want)) {
				t.Errorf("v%d: a fetch of %d ms became %x", version, wait, got)
			}
		}
	}
	c, fetch := fresh(), fetchThatWaits(12, 500)
	c.Rewrite(frame.FromClient, fetch[:len(fetch)-1])
	if !bytes.Equal(c.ShortenPoll(fetch, time.Millisecond), fetchThatWaits(12, 500)) {
		t.Error("bytes within another request were taken for a fetch")
	}
}

func FuzzShortenPoll(f *testing.F) {
	f.Add(fetchThatWaits(4, 500))
	f.Add(fetchThatWaits(16, 500))
	f.Fuzz(func(t *testing.T, p []byte) {
		if got := fresh().ShortenPoll(p, time.Millisecond); len(got) != len(p) {
			t.Errorf("%x became %x", p, got)
		}
	})
}
