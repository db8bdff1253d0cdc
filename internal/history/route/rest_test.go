package route

import (
	"testing"
	"time"
)

func pollsEvery(interval, end time.Duration) map[string][]time.Duration {
	var times []time.Duration
	for at := interval; at < end; at += interval {
		times = append(times, at)
	}
	return map[string][]time.Duration{"select outbox": times}
}

func TestTheShortRestCoversTheSlowestPollAndTheLongestDelay(t *testing.T) {
	pass := overlappingPass()
	pass.Polls = pollsEvery(2*time.Second, pass.End)
	if got, want := LearnBackground(pass).ShortRestTime, 3500*time.Millisecond; got != want {
		t.Errorf("with a poll every two seconds, the short rest is %v, want %v", got, want)
	}
	pass.Polls = pollsEvery(10*time.Second, pass.End)
	if b := LearnBackground(pass); b.ShortRestTime < b.RestTime {
		t.Errorf("a poll that came once has left a short rest of %v", b.ShortRestTime)
	}
	pass.End, pass.Polls = 5*time.Second, pollsEvery(time.Second, 5*time.Second)
	if got := LearnBackground(pass).ShortRestTime; got != 0 {
		t.Errorf("an idle time that a slow poller may have missed has given a short rest of %v", got)
	}
}

func TestNoRestIsShortWhileAStepOfThePassIsMissing(t *testing.T) {
	pass := overlappingPass()
	pass.Polls = pollsEvery(time.Second, pass.End)
	b, order, user := LearnBackground(pass), pass.Requests[0].Call, pass.Requests[1].Call
	if !b.HasAllWorkOf(order, pass.Activity) {
		t.Error("the order lacks work after its mark")
	}
	if b.HasAllWorkOf(order, Activity{Commits: pass.Commits[:1]}) {
		t.Error("the order has all its work before its event")
	}
	if !b.HasAllWorkOf(user, Activity{Commits: pass.Commits[1:2]}) {
		t.Error("a request without an output waits for the event of another")
	}
	pass.Sent = append(pass.Sent, messageOf(time.Second, `{"type":"welcome"}`))
	if LearnBackground(pass).HasAllWorkOf(user, Activity{Commits: pass.Commits[1:2]}) {
		t.Error("a request does not wait for an event that may be its own")
	}
}
