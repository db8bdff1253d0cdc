package wire

import (
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/tlsend"
)

// Options holds the callbacks of a [Board]. The Board calls them one at a time while it holds its lock. A callback
// must not block and must not call a method of the Board.
type Options struct {
	// OnObservation is called for everything that happens on the links.
	OnObservation func(Observation)
	// OnSent is called for each request and one-way message of a client. It may be nil.
	OnSent func(Sent)
	// OnFaultFired is called when a fault fires. For a kill, the instance's traffic is already blocked when the callback is
	// called. Every message that the proxy accepted for forwarding before the fault has already been written to
	// its socket. For each kill, the caller must kill the process from another goroutine, wait for its exit, and
	// call [Board.CloseKilledInstanceConns].
	OnFaultFired func(FiredFault)
	// OnHoldReleased is called when a hold fault releases its request.
	OnHoldReleased func(FiredFault)
	// PoisonRefusal returns the error with which the broker refuses a published message every time, or "" if the
	// broker accepts the message. It may be nil.
	PoisonRefusal func(faults.Link, *frame.Message) faults.Refusal
	// IsOtherMessage reports whether a published message gets the label "publish other", and so a count of its own. It
	// may be nil.
	IsOtherMessage func(faults.Link, *frame.Message) bool
	// IsOfOtherOrder reports whether a message carries only events that are known to be of other orders than that of the
	// call. It may be nil.
	IsOfOtherOrder func(call string, m *frame.Message) bool
	// ClientDelay returns how long to keep the bytes that have just arrived from a client, as a slow network would. It
	// is called without the Board's lock, and may be nil.
	ClientDelay func() time.Duration
	// IssueCertificate makes the proxies offer TLS beside plain text. It is called without the Board's lock, and may be nil.
	IssueCertificate tlsend.Issuer
	// Log receives debug messages. If Log is nil, nothing is logged.
	Log *slog.Logger
}

// Board manages all proxies of one trial and injects faults into their traffic. One lock covers all traffic, so
// all messages have one total order. A Board is safe for concurrent use.
type Board struct {
	options              Options
	toxiproxyServer      *toxiproxy.ApiServer
	setupMu              sync.Mutex      // held by Link and Close while they start or stop proxies
	forwardingGoroutines sync.WaitGroup  // the goroutines that forward bytes, two for each connection
	acceptingGoroutines  sync.WaitGroup  // one for each link with a listener of its own
	faultTimers          sync.WaitGroup  // the timers of faults that fire later
	tlsArrivalCount      atomic.Int64    // the reads from clients that are offered TLS; a handshake reaches no link
	ownBacklog           backlog.Tracker // that of the links' listeners
	checkSilence         func() error    // [CheckSilence], which runs when the first silence fault fires
	clientDelay          atomic.Pointer[func() time.Duration]

	mu                 sync.Mutex // guards the fields below, and every link and connection
	closed             bool
	faultTimersStarted bool
	useByAddress       map[string]AddressUse
	connCount          int
	arrivalCount       int // see [SkipRoom.Arrivals]
	stateChangeSignal  chan struct{}
	resumed            chan struct{} // nil unless the Board is suspended
	suspendsReads      bool          // the argument of [Board.Suspend]
	network            linkRegistry
	faults             []*armedFault
	serverFaults       []*armedFault // the faults on a server that have fired and are not healed
	triggers           triggerIndex
	messageHolds       []*MessageHold
	blackHoles         []*blackHole       // they stay open until Close
	otherBacklogs      []*backlog.Tracker // see [Board.WatchBacklog]
	clientsWithoutLink []*tlsend.Conn     // see [Board.OfferTLS]
}

// New returns a Board that has no proxies yet. The caller must close it.
func New(o Options) *Board {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	b := &Board{
		options: o,
		// This Toxiproxy API server has no listener and no metrics. The server exists only because Toxiproxy needs
		// one to create proxies.
		toxiproxyServer: toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.Nop()),
		network:         linkRegistry{map[faults.Link]*link{}, map[faults.Instance]*instance{}, map[faults.Link]labelCounters{}},
		triggers:        newTriggerIndex(),
		checkSilence:    sync.OnceValue(CheckSilence),
	}
	b.clientDelay.Store(&o.ClientDelay)
	return b
}

// ScheduleFaults sets the faults to inject in the trial. Call it once, before any traffic starts. If any fault is invalid,
// the error lists all problems.
func (b *Board) ScheduleFaults(fs []faults.Fault) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.faults) > 0 {
		return errors.New("arm: this board has its faults already")
	}
	if err := b.validateFaults(fs); err != nil {
		return err
	}
	for _, f := range fs {
		b.scheduleFault(f, func(faults.Point) int { return 0 })
	}
	return nil
}

// Close drops all held messages, closes every connection, stops the proxies, and waits for the Board's goroutines.
// [Options.OnObservation] still receives the dropped messages and closed connections, but no more faults fire. A second
// call does nothing.
//
// Toxiproxy's own goroutines end when their sockets close. All these sockets are closed when Close returns.
func (b *Board) Close() error {
	defer b.acceptingGoroutines.Wait() // they may be waiting for setupMu
	b.setupMu.Lock()
	defer b.setupMu.Unlock()
	b.mu.Lock()
	b.closed = true
	b.resume()
	err := closeBlackHoles(b.blackHoles)
	b.blackHoles = nil
	var links []*link
	var handed []*handedConn
	for _, l := range b.network.linksByName {
		links = append(links, l)
		for c := range l.conns {
			c.keepServerSideOpen, c.keepClientSideOpen = false, false
			c.breakConnection()
			c.wakeForwarders() // wake dead connections too, so that they stop writing
			handed = append(handed, c.handed)
		}
	}
	b.stopFaultTimers()
	b.notifyChange()
	b.mu.Unlock()

	b.faultTimers.Wait()
	for _, l := range links {
		l.stopListening()
	}
	for _, h := range handed {
		h.close()
	}
	b.forwardingGoroutines.Wait()
	return err
}
