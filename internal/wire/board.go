package wire

import (
	"errors"
	"log/slog"
	"sync"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"

	"github.com/outboxtest/outboxtest/faults"
)

// Options are the callbacks of a board. The board calls them under its lock, in one total order, so they must not
// block and must not call the board.
type Options struct {
	// Observe is called for everything that happens on the links.
	Observe func(Observation)
	// Fired is called when a fault fires. By then the links of a killed instance are frozen, and a message that
	// passed before the fault is in its socket. For each kill, the trial must kill the process from another
	// goroutine, wait for it, and call Sever.
	Fired func(Firing)
	// Released is called when the point that ends a hold has passed.
	Released func(Firing)
	// Log gets details for debugging; nil means none.
	Log *slog.Logger
}

// Board is the switchboard of one trial. All traffic on its links passes under one lock, in one total order. A
// Board is safe for concurrent use.
type Board struct {
	options Options
	server  *toxiproxy.ApiServer
	setup   sync.Mutex     // held by Link and Close while they start or stop proxies
	pipes   sync.WaitGroup // the pipes of all connections
	timers  sync.WaitGroup // the timers of faults that fire later

	mu      sync.Mutex // guards all that follows, and every link and connection
	closed  bool
	started bool
	conns   int
	waiters chan struct{}
	network network
	faults  []*armedFault
	watches watchList
}

// New returns a board without links. The caller closes it.
func New(o Options) *Board {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return &Board{
		options: o,
		// This server has no listener and no metrics. Toxiproxy only needs one to create proxies.
		server:  toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.Nop()),
		network: network{map[faults.Link]*link{}, map[faults.Instance]*instance{}, map[faults.Link]labelCounters{}},
		watches: newWatchList(),
	}
}

// Arm sets the faults of the trial. It is called once, before there is any traffic. If a fault is invalid, the
// error gives every reason.
func (b *Board) Arm(fs []faults.Fault) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.faults) > 0 {
		return errors.New("arm: this board has its faults already")
	}
	if err := b.validateAll(fs); err != nil {
		return err
	}
	for _, f := range fs {
		b.arm(f, func(faults.Point) int { return 0 })
	}
	return nil
}

// Close drops all held messages, closes both sides of every connection, stops the proxies, and waits for the
// board's goroutines. The observer sees what is dropped and closed, but no fault fires any more. A second call
// does nothing.
//
// Toxiproxy's own goroutines end with their sockets, which are closed when Close returns.
func (b *Board) Close() error {
	b.setup.Lock()
	defer b.setup.Unlock()
	b.mu.Lock()
	b.closed = true
	var links []*link
	for _, l := range b.network.links {
		links = append(links, l)
		for c := range l.conns {
			c.linger, c.silent = false, false
			c.sever()
			c.wakePipes() // wake dead connections too, so that they stop writing
		}
	}
	for _, f := range b.faults {
		if f.timer != nil && f.timer.Stop() {
			b.timers.Done()
		}
		f.timer = nil
	}
	b.notifyChange()
	b.mu.Unlock()

	b.timers.Wait()
	for _, l := range links {
		l.proxy.Stop()
	}
	b.pipes.Wait()
	return nil
}
