package e2e

import (
	"context"
	"errors"
	"testing"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/natswire"
	"github.com/outboxtest/outboxtest/internal/wire/pgwire"
)

// floorProxies are the proxies of one execution. Each link has one proxy, which survives a restart of the
// instance.
type floorProxies interface {
	through(link faults.Link, upstream string) (addr string, err error)
	close() error
}

// stockProxies are unmodified Toxiproxy proxies without toxics.
type stockProxies struct {
	server *toxiproxy.ApiServer
	all    map[faults.Link]*toxiproxy.Proxy
}

func newStockProxies() floorProxies {
	return &stockProxies{toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.Nop()), map[faults.Link]*toxiproxy.Proxy{}}
}

func (s *stockProxies) through(link faults.Link, upstream string) (string, error) {
	if s.all[link] == nil {
		proxy := toxiproxy.NewProxy(s.server, link.String(), "127.0.0.1:0", upstream)
		if err := proxy.Start(); err != nil {
			return "", err
		}
		s.all[link] = proxy
	}
	return s.all[link].Listen, nil
}

func (s *stockProxies) close() error {
	for _, proxy := range s.all {
		proxy.Stop()
	}
	return nil
}

// ourProxies are the proxies of a trial. They decode and observe the traffic, and are armed with a fault that
// never fires.
type ourProxies struct {
	board    *wire.Board
	all      map[faults.Link]string
	armed    error
	observed int // under the board's lock
}

func newOurProxies() floorProxies {
	o := &ourProxies{all: map[faults.Link]string{}}
	o.board = wire.New(wire.Options{OnObservation: func(wire.Observation) { o.observed++ }})
	never, err := faults.ParsePoint(`relay.0/postgres "never" #1 unanswered`)
	o.armed = errors.Join(err, o.board.ScheduleFaults([]faults.Fault{{Do: faults.Cut, At: &never}}))
	return o
}

func (o *ourProxies) through(link faults.Link, upstream string) (addr string, err error) {
	if o.all[link] != "" {
		return o.all[link], nil
	}
	read := func() frame.Conversation { return pgwire.New() }
	if link.Server == faults.Broker {
		read = func() frame.Conversation { return natswire.New() }
	}
	o.all[link], err = o.board.Link(link, upstream, read)
	return o.all[link], errors.Join(err, o.armed)
}

func (o *ourProxies) close() error {
	err := o.board.Close()
	if o.observed == 0 {
		err = errors.Join(err, errors.New("nothing was observed: the traffic bypassed our proxies"))
	}
	return err
}

// BenchmarkProxies compares our proxies with a stock Toxiproxy. Both run under the floor, so nothing else differs.
// "of-stock" is our time divided by Toxiproxy's, and "of-direct" is our time divided by the time without a proxy.
// The measurements alternate, and each ratio is the median over the rounds.
func BenchmarkProxies(b *testing.B) {
	s := benchSession(b)
	r := benchPolling(b, s, speedOrders)
	list, _ := benchTrials(b, r)
	logs := b.TempDir()
	for _, kind := range []faults.Kind{faults.Kill, faults.Cut} {
		b.Run(string(kind), func(b *testing.B) {
			trials := make([]plan.Cell, speedTrials*len(r.Pool.Jobs))
			for i := range trials {
				trials[i] = likeliestCell(b, list, kind)
			}
			seconds := func(proxies func() floorProxies) func() float64 {
				f := floor{run: r, logs: logs, proxies: proxies}
				return func() float64 {
					took := timeInParallel(b, r, trials, func(ctx context.Context, worker int, e plan.Cell) error {
						return f.play(ctx, worker, e.Scenario)
					})
					return took.Seconds() / float64(len(trials))
				}
			}
			b.ResetTimer()
			rounds := 3 * benchRounds(b) // the differences are small
			times := measureAlternately(rounds, seconds(nil), seconds(newStockProxies), seconds(newOurProxies))
			b.StopTimer()
			direct, stock, ours := times[0], times[1], times[2]
			ofStock := quotients(ours, stock)
			b.ReportMetric(0, "ns/op") // the benchmark's own duration is not a result
			b.ReportMetric(medianOf(ours)*1000, "ms/trial")
			b.ReportMetric(medianOf(ofStock), "of-stock")
			b.ReportMetric(medianOf(quotients(ours, direct)), "of-direct")
			b.Logf("of-stock in each round: %.2f", ofStock)
		})
	}
}
