package redisbroker

import (
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// leases says after how long the consumers take over what another has left. Redis never redelivers by itself, so only their
// commands show that. A time is 0 until one has.
type leases struct {
	// claimAfter is the idle time that a claim in a stream asks for.
	claimAfter time.Duration
	// listsPending means that a consumer looks at the idle times itself.
	listsPending bool
	// restoreAfter is the visibility timeout of Celery.
	restoreAfter time.Duration
	// jobLock is the longest time for which a job is locked, or not checked.
	jobLock time.Duration
	// latestStart is the last time for which a message was scheduled.
	latestStart time.Time
}

func (l *leases) observe(c rediswire.Command, now time.Time) {
	switch name, key := c.Name(), c.Arg(1); {
	case name == "xclaim", name == "xautoclaim":
		l.claimAfter = max(l.claimAfter, c.Duration(4, time.Millisecond))
	case name == "xreadgroup":
		l.claimAfter = max(l.claimAfter, c.From(4).After("claim").Duration(0, time.Millisecond))
	case name == "xpending":
		l.listsPending, l.claimAfter = true, max(l.claimAfter, c.From(3).After("idle").Duration(0, time.Millisecond))
	case name == "set" && timesStalledJobs(key):
		l.jobLock = max(l.jobLock, c.From(3).After("px").Duration(0, time.Millisecond))
	case name == "zrevrangebyscore" && strings.HasSuffix(key, celeryHeldTasks+celeryIndexSuffix):
		l.restoreAfter = now.Sub(time.Unix(0, 0).Add(c.Duration(2, time.Second))).Round(time.Second)
	}
}

func (l *leases) observeMessage(m broker.Message) {
	if at := startTimeOf(m); at.After(l.latestStart) {
		l.latestStart = at
	}
}
