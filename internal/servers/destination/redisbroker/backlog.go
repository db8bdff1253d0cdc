package redisbroker

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

//go:embed backlog.lua
var backlogSource string

const (
	// unknownLease is how long a consumer gets to recover a message, if its commands do not show when it will.
	unknownLease = 5 * time.Minute
	// schedulerInterval is how often a library usually looks for delayed jobs, at the least.
	schedulerInterval = 30 * time.Second
)

// content is what a place holds now. A stream has one for each group.
type content struct {
	place
	group                       string
	count, unacked, redelivered int
	// highestScore leaves out the jobs that were scheduled before the trial's first request.
	highestScore float64
}

// contents leaves out the target's keys if the built-in consumer stands in for the one that would empty them.
func (s *Stream) contents() (all []content, err error) {
	places := slices.DeleteFunc(slices.Collect(maps.Values(s.queues.placeByKey)), func(p place) bool { return p.stage > held })
	if s.builtinConsumer != "" {
		places = []place{{key: feedKey, database: harnessDatabase, structure: stream}}
	}
	var keys, databases []any
	for _, p := range places {
		keys, databases = append(keys, p.key), append(databases, p.database)
	}
	rows, err := redis.Values(redis.NewScript(len(keys), backlogSource).Do(s.server.conn, append(keys, databases...)...))
	for _, row := range rows {
		c, index := content{}, 0
		columns, _ := row.([]any) // Scan reports a row without columns
		var scores []float64
		if _, err := redis.Scan(columns, &index, &c.group, &c.count, &c.unacked, &c.redelivered, &scores); err != nil {
			return nil, err
		}
		c.highestScore = slices.Max(append(slices.DeleteFunc(scores, func(score float64) bool { return s.isOldScore[score] }), 0))
		if c.place = places[index]; c.structure == channel {
			c = content{place: c.place}
		}
		all = append(all, c)
	}
	return all, err
}

// highestScoresScript reads every sorted set. It takes fewer scores than backlog.lua, so that one always has room for new jobs.
const highestScoresScript = `local scores = {}
for db in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
  redis.call('SELECT', db)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    for n, value in ipairs(redis.call('TYPE', key).ok == 'zset' and redis.call('ZRANGE', key, -100, -1, 'WITHSCORES') or {}) do
      scores[#scores + 1] = n % 2 == 0 and value or nil
    end
  end
end
return scores`

// IgnoreScheduledJobs implements [broker.JobScheduler].
func (s *Stream) IgnoreScheduledJobs(context.Context) error {
	return s.whenCurrent(func() error {
		scores, err := redis.Float64s(s.server.conn.Do("EVAL", highestScoresScript, 0))
		s.isOldScore = map[float64]bool{}
		for _, score := range scores {
			s.isOldScore[score] = true
		}
		return err
	})
}

// Consumers lists the groups of the streams, and one consumer for each other topic.
func (s *Stream) Consumers(context.Context) ([]broker.Consumer, error) {
	byName := map[string]broker.Consumer{}
	err := s.whenCurrent(func() error {
		contents, err := s.contents()
		for _, c := range contents {
			name := cmp.Or(c.group, c.topic)
			byName[name] = s.withContent(byName[name], c)
		}
		return err
	})
	return slices.SortedFunc(maps.Values(byName), func(a, b broker.Consumer) int { return cmp.Compare(a.Name, b.Name) }), err
}

func (s *Stream) withContent(sum broker.Consumer, c content) broker.Consumer {
	// The server's only timers are expiries, and it is on the clock whenever the target is.
	sum.Name, sum.Durable, sum.IsUntimed = cmp.Or(c.group, c.topic), true, true
	if c.stage == held {
		c.count, c.unacked = 0, c.count
	}
	sum.Pending, sum.AckPending, sum.Redelivered = sum.Pending+c.count, sum.AckPending+c.unacked, sum.Redelivered+c.redelivered
	ackWait, delay := s.waitsOf(c)
	sum.AckWait, sum.MaxRetryDelay = max(sum.AckWait, ackWait), max(sum.MaxRetryDelay, delay.Round(time.Second))
	return sum
}

// waitsOf returns how long the content may lie where it is. [Stream.ForceRedelivery] can shorten only the first part.
func (s *Stream) waitsOf(c content) (ackWait, delay time.Duration) {
	leases, now := s.queues.leases, s.server.Options.BrokerClock.Now()
	switch due := timeOfScore(c.highestScore, now); {
	case c.structure == stream && leases.claimAfter == 0 && leases.listsPending:
		return unknownLease, 0
	case c.structure == stream:
		return leases.claimAfter, 0
	case c.unacked > 0 && isHeldByRQ(c.key):
		return 0, rqRecoveryTime
	case !due.IsZero():
		return 0, due.Sub(now) + schedulerInterval
	case c.unacked == 0:
		return 0, 0
	case c.structure == hash:
		return cmp.Or(leases.restoreAfter, celeryDefaultAckWait), max(0, leases.latestStart.Sub(now)) + celeryCheckInterval + schedulerInterval
	case leases.jobLock > 0 && slices.Contains(s.queues.jobQueues, c.topic):
		return 0, 4 * leases.jobLock // the lock ends, one check marks the job, one may come too early, and the next frees it
	}
	return 0, unknownLease
}

// These scripts make held messages look as if they had been delivered long ago. The first argument is the database.
const (
	ageStreamEntries = `redis.call('SELECT', ARGV[1])
for _, entry in ipairs(redis.call('XPENDING', KEYS[1], ARGV[2], '-', '+', 100000)) do
  redis.call('XCLAIM', KEYS[1], ARGV[2], entry[2], 0, entry[1], 'IDLE', math.max(entry[3], ARGV[3]), 'JUSTID')
end`
	ageCeleryTasks = `redis.call('SELECT', ARGV[1])
redis.call('ZUNIONSTORE', KEYS[1], 1, KEYS[1], 'WEIGHTS', 0)
redis.call('DEL', KEYS[2])`
)

// ForceRedelivery ends the leases on the held messages. It is still the consumers that have to fetch them back.
func (s *Stream) ForceRedelivery(_ context.Context, within time.Duration) error {
	err := s.whenCurrent(func() error {
		contents, err := s.contents()
		for _, c := range contents {
			if ackWait, _ := s.waitsOf(c); c.group != "" {
				err = cmp.Or(err, s.server.run([]any{"EVAL", ageStreamEntries, 1, c.key, c.database, c.group, (ackWait - within).Milliseconds()}))
			} else if c.structure == hash {
				err = cmp.Or(err, s.server.run([]any{"EVAL", ageCeleryTasks, 2, c.key + celeryIndexSuffix, c.key + celeryLockSuffix, c.database}))
			}
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("force redelivery: %w", err)
	}
	return nil
}
