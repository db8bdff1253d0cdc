package wire

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

type paced struct {
	simple
	pace frame.Pace
}

func (p *paced) Pace() frame.Pace { return p.pace }

func everyInstance(faults.Instance) bool { return true }

func dialPaced(t *testing.T, pace frame.Pace) (*trial, *server, *client) {
	t.Helper()
	s, tr := serve(t), newTrial(t)
	addr, err := tr.Link(relay0, s.listener.Addr().String(), func() frame.Conversation { return &paced{pace: pace} })
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, addr)
	c.ask("hello")
	awaitRoom(t, tr.Board)
	return tr, s, c
}

// awaitRoom waits until the clock may skip. The goroutine that has accepted a connection may still be at work after the first answer.
func awaitRoom(t *testing.T, b *Board) {
	t.Helper()
	for end := time.Now().Add(patience); b.SkipRoom(everyInstance).Now == 0; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("a connection whose bytes have all arrived keeps the clock real")
		}
	}
}

func TestARequestAtTheServerKeepsTheClockReal(t *testing.T) {
	tr, s, c := dialPaced(t, frame.Pace{})
	if tr.SkipRoom(everyInstance).Now < time.Hour {
		t.Error("an idle connection limits the skip")
	}
	tr.HoldLinkAtRest(relay0)
	c.send("claim|silent")
	tr.kept(relay0, len(pack("claim|silent")))
	if tr.SkipRoom(everyInstance).Now == 0 {
		t.Error("a request that the proxy holds back keeps the clock real")
	}
	tr.ReleaseLink(relay0)
	s.until("the request has arrived", func() bool { return len(s.got) == 2 })
	if room := tr.SkipRoom(everyInstance); room.Now != 0 {
		t.Errorf("the clock may skip %v while the server works", room.Now)
	}
}

func TestTwoStepsFitIntoASessionsIdleTimeout(t *testing.T) {
	tr, _, _ := dialPaced(t, frame.Pace{IdleTimeout: time.Minute})
	if room := tr.SkipRoom(everyInstance); room.Usual != 27*time.Second || room.Now > room.Usual {
		t.Errorf("the clock may skip %v now and %v usually, want 27s at most", room.Now, room.Usual)
	}
}

func TestALongPollBearsOnlySoMuchSkippedTime(t *testing.T) {
	tr, s, c := dialPaced(t, frame.LongPollPace())
	c.send("!pull")
	s.until("the pull has arrived", func() bool { return len(s.got) == 2 })
	tr.Skip(7*time.Second, everyInstance, func() {})
	if room := tr.SkipRoom(everyInstance); room.Now != 3*time.Second {
		t.Errorf("the clock may skip %v more, want 3s", room.Now)
	}
	if tr.SkipRoom(func(faults.Instance) bool { return false }).Now < time.Hour {
		t.Error("a client on the real clock limits the skip")
	}
	if c.ask("again"); tr.SkipRoom(everyInstance).Now < time.Hour {
		t.Error("the limit has outlasted the server's answer")
	}
}

func TestAStepDoesNotCountAgainstThePollThatItHasCaused(t *testing.T) {
	pace := frame.LongPollPace()
	tr, s, c := dialPaced(t, pace)
	tr.Skip(pace.MaxQuiet, everyInstance, func() {
		c.send("!pull")
		time.Sleep(50 * time.Millisecond) // a busy machine lets the client run first
	})
	s.until("the pull has arrived", func() bool { return len(s.got) == 2 })
	awaitRoom(t, tr.Board)
	if room := tr.SkipRoom(everyInstance); room.Now != pace.MaxQuiet {
		t.Errorf("the clock may skip %v, want %v", room.Now, pace.MaxQuiet)
	}
}

func TestTheProxySendsTheHeartbeatsOfSkippedTime(t *testing.T) {
	tr, _, c := dialPaced(t, frame.Pace{MaxQuiet: 30 * time.Second, Heartbeat: pack("?beat")})
	tr.Skip(2*time.Second, everyInstance, func() {})
	c.ask("no heartbeat is due")
	tr.Skip(20*time.Second, everyInstance, func() {})
	c.want("?beat")
}

type shortener struct{ simple }

func (*shortener) Pace() frame.Pace { return frame.LongPollPace() }

func (*shortener) ShortenPoll(_ []byte, longest time.Duration) []byte {
	return []byte(longest.String())
}

func TestPollsAreShortOnlyWhileTheyHoldUpTheClock(t *testing.T) {
	c := &conn{codec: &shortener{}, hasClientLastWord: true}
	for _, polls := range []struct {
		count    int
		skipped  time.Duration
		wantNext string
	}{
		{3, 2 * time.Second, "unchanged"},
		{1, 10 * time.Second, "256ms"},
		{9, 10 * time.Second, "16ms"},
		{1, 2 * time.Second, "32ms"},
		{10, 0, "unchanged"},
	} {
		c.skippedWhileQuiet = polls.skipped
		for range polls.count {
			c.shortenPoll(frame.FromServer, nil)
		}
		if got := c.shortenPoll(frame.FromClient, []byte("unchanged")); string(got) != polls.wantNext {
			t.Errorf("%+v: the next poll is %s", polls, got)
		}
	}
}

func TestTheRealTimeSinceAHeartbeatShortensTheStep(t *testing.T) {
	pace := frame.Pace{MaxQuiet: 45 * time.Minute, Heartbeat: pack("?beat")}
	for quiet, want := range map[time.Duration]time.Duration{0: 40 * time.Minute, 20 * time.Minute: 25 * time.Minute} {
		c := &conn{serverSpokeAt: time.Now().Add(-quiet), skippedWhileQuiet: 5 * time.Minute}
		if got := c.quietTimeLeft(pace); got != want {
			t.Errorf("after %v of real time the step is %v, want %v", quiet, got, want)
		}
	}
}
