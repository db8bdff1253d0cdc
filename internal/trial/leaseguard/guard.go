// Package leaseguard reads the times in a trial's rows and keys for a [lease.Watch].
package leaseguard

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/uptime"
)

// Config holds the dependencies of a [Guard].
type Config struct {
	// IsStrict is [lease.Watch.IsStrict].
	IsStrict     bool
	DB           database.Database
	Commits      *ledger.CommitLog
	Instances    *target.Group
	Destinations []broker.Broker
	Recorder     *recorder.Recorder
	Uptime       *uptime.Servers
}

// Guard has the methods of a [lease.Watch], at the target's present time. It is safe for concurrent use.
type Guard struct {
	Config
	// IsRequestUnfinished is true while the sender of a route's request waits for effects that a fault has held up.
	IsRequestUnfinished atomic.Bool

	mu    sync.Mutex
	watch lease.Watch
	rows  rowTimes
}

// New returns the guard of one trial.
func New(c Config) *Guard { return &Guard{Config: c, watch: lease.Watch{IsStrict: c.IsStrict}} }

// Read takes a reading if one is due, and makes up for the aging of the leases that have been abandoned.
func (g *Guard) Read(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.DB.Now()
	isDue := func(f *outlook.Fold, _ time.Duration) bool {
		return g.watch.IsReadingDue(f.Pace(), g.IsRequestUnfinished.Load(), now)
	}
	if !recorder.Ask(g.Recorder, isDue) {
		return nil
	}
	_, err := g.Uptime.TryUse(ctx, g.read)
	return err
}

func (g *Guard) read(ctx context.Context) error {
	if g.Commits.IsAvailable {
		commits, err := g.Commits.RawCommits(ctx, false)
		if err != nil {
			return err
		}
		g.rows.follow(commits, g.DB.Now())
	}
	keys, now := g.Instances.ReadExpiries(ctx, g.Destinations), g.DB.Now()
	reading := g.rows.reading(now)
	maps.Copy(reading, keys)
	for _, l := range g.watch.Observe(reading, now) {
		if err := g.age(ctx, l); err != nil {
			return err
		}
	}
	return nil
}

func (g *Guard) age(ctx context.Context, l lease.Lease) error {
	if l.IsKey() {
		target.AgeKey(ctx, l.Name, l.PutOff)
		return nil
	}
	l.Until = l.From.Add(time.Second) // a later value belongs to another holder
	for _, db := range g.DB.All() {
		if _, err := db.MoveTimeBack(ctx, database.TimeShift{By: l.PutOff, Leased: []database.LeasedRows{RowsOf(l)}, OnlyLeased: true}); err != nil {
			return err
		}
	}
	return nil
}

// RowsOf returns the rows that may hold a lease which is no key.
func RowsOf(l lease.Lease) database.LeasedRows {
	return database.LeasedRows{Table: l.Table, Column: l.Column, From: l.From, Until: l.Until}
}

// Fit is [lease.Watch.Fit].
func (g *Guard) Fit(step history.ClockSkip, least time.Duration) history.ClockSkip {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.watch.Fit(step, least, g.DB.Now())
}

// BearsSteps is [lease.Watch.BearsSteps].
func (g *Guard) BearsSteps(step time.Duration) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.watch.BearsSteps(step, g.DB.Now())
}

// Renewed is [lease.Watch.Renewed].
func (g *Guard) Renewed() []lease.Lease {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.watch.Renewed(g.DB.Now())
}

// NoteAging is [lease.Watch.NoteAging].
func (g *Guard) NoteAging(by time.Duration, spared []lease.Name) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watch.NoteAging(by, spared, g.DB.Now())
}

// Forget is [lease.Watch.Forget].
func (g *Guard) Forget() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watch.Forget()
}
