package stack

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/postgres"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// The values of Options.Postgres and Options.Broker that are no URL.
const (
	Auto      = server.Auto
	Local     = server.Local
	Container = server.Container
	Embedded  = server.Embedded
)

// Options say what to start.
type Options struct {
	// Postgres is auto (or empty): local, then container, then embedded; local: the
	// binaries of this machine; container: the official image; embedded: binaries that
	// are downloaded once; or a postgres:// URL.
	Postgres string
	// PostgresBin is the folder with the Postgres binaries; empty searches.
	PostgresBin string
	// PostgresSettings are put over those of an own server, as
	// synchronous_commit: off.
	PostgresSettings map[string]string
	// Seed is what own servers on this machine begin with; nil makes everything anew.
	Seed *postgres.Seed
	// Broker is local: a server of its Kind as a child process; container: in a
	// container; auto (or empty): the former, then the latter; or a URL.
	Broker string
	// BrokerLater leaves the broker to Use: which image to run is not known before.
	BrokerLater bool
	// Kind is the kind of broker, one of the constants of the room broker; empty is
	// that of the URL, or NATS.
	Kind string
	// Engine returns the container engine, the same at each call and for all stacks of
	// a run; whoever gave it closes it after them. nil means that there are none.
	Engine func(ctx context.Context) (*engine.Engine, error)
	// PostgresImage and BrokerImage stand in place of the official images.
	PostgresImage, BrokerImage string
	// Dir takes the servers' data and logs. It is made, and removed by Close;
	// empty makes one under TempDir.
	Dir string
	// MaxLog bounds the log of a server, see [proc.Spec]; 0 is its default.
	MaxLog int64
	// Guard cleans up when we are killed; nil leaves everything where it is.
	Guard *proc.Guard
	// Role is how to start our own binary again so that it plays a broker by
	// [BrokerMain]: its command and what to add to our environment.
	Role func(name string) (argv, env []string)
	// Log takes what the stack does; nil discards.
	Log *slog.Logger
	// RunID is in the name of everything made on a server: lower-case letters
	// and digits, unique among the runs that use it at the same time; empty is random.
	RunID string
}

// Stack is one Postgres and one broker.
type Stack struct {
	Postgres *postgres.Server
	Broker   broker.Broker

	options Options
	image   string // of the broker's container; empty where there is none
	dir     string
	brokers int    // that were started, each in a folder of its own
	release func() // takes back the guard's order to remove dir
	close   sync.Once
	closed  error
}

var validRunID = regexp.MustCompile(`^[a-z0-9]{1,24}$`)

// lastWord is how long a server has to say what is wrong with it when the other does not start.
const lastWord = time.Second

// Start starts the servers, both at once, or connects to them. When one does not start, the
// other is given up soon. The context bounds the start only. Close ends what it started, also
// when the context has ended.
func Start(ctx context.Context, o Options) (*Stack, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.RunID == "" {
		o.RunID = strings.ToLower(rand.Text()[:8])
	}
	if !validRunID.MatchString(o.RunID) {
		return nil, fmt.Errorf("the run id %q is not 1 to 24 lower-case letters and digits", o.RunID)
	}
	s := &Stack{options: o}
	if err := s.makeDir(); err != nil {
		return nil, err
	}
	starting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var servers sync.WaitGroup
	var errPostgres, errBroker error
	servers.Go(func() {
		if s.Postgres, errPostgres = s.startPostgres(starting); errPostgres != nil {
			time.AfterFunc(lastWord, giveUp)
		}
	})
	if !o.BrokerLater {
		servers.Go(func() {
			if s.Broker, errBroker = startBroker(starting, s); errBroker != nil {
				time.AfterFunc(lastWord, giveUp)
			}
		})
	}
	servers.Wait()
	switch {
	case errPostgres != nil && errors.Is(errBroker, context.Canceled) && ctx.Err() == nil:
		errBroker = nil
	case errBroker != nil && errors.Is(errPostgres, context.Canceled) && ctx.Err() == nil:
		errPostgres = nil
	}
	if err := errors.Join(errPostgres, errBroker); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Stack) startPostgres(ctx context.Context) (*postgres.Server, error) {
	o := s.options
	return postgres.Start(ctx, postgres.Options{
		Options: server.Options{Dir: s.dir, Image: o.PostgresImage, MaxLog: o.MaxLog, Guard: o.Guard, RunID: o.RunID},
		Where:   o.Postgres, BinDir: o.PostgresBin, Settings: o.PostgresSettings, Seed: o.Seed, FindEngine: s.engine,
	})
}

// makeDir makes the stack's folder, known to the guard before it is there.
func (s *Stack) makeDir() error {
	dir := s.options.Dir
	if dir == "" {
		dir = filepath.Join(TempDir(), "outboxtest-"+s.options.RunID+"-"+rand.Text()[:8])
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("the path of the stack's folder: %w", err)
	}
	if s.release, err = server.Undo(s.options.Guard, undoRemoveAll, dir); err != nil {
		return err
	}
	s.dir = dir
	// Others may pass, to the data folder that belongs to a server's own user.
	if err := os.MkdirAll(dir, 0o711); err != nil {
		return fmt.Errorf("make the stack's folder: %w", err)
	}
	if err := os.Chmod(dir, 0o711); err != nil {
		return fmt.Errorf("open the stack's folder to the servers: %w", err)
	}
	return nil
}

// Use has the broker be of a kind, one of the constants of the room broker. One of
// another kind is ended with all that it holds. The context bounds the start only.
func (s *Stack) Use(ctx context.Context, kind string) error {
	if s.Broker != nil && s.Broker.Descriptor().Kind == brokers.Kind(kind) {
		return nil
	}
	if s.Broker != nil {
		if err := s.Broker.Close(); err != nil {
			return fmt.Errorf("end %s: %w", s.Broker.Descriptor().Title, err)
		}
	}
	s.options.Kind = kind
	var err error
	s.Broker, err = startBroker(ctx, s)
	return err
}

// Dir is the folder with the servers' data and logs; it is gone after Close.
func (s *Stack) Dir() string { return s.dir }

// BrokerImage is that of the container which the broker runs in; empty where it runs in
// none.
func (s *Stack) BrokerImage() string { return s.image }

// Close drops what the stack made, stops the servers that it started and removes
// its folder. Calling it again returns the same.
func (s *Stack) Close() error {
	s.close.Do(func() {
		var errs []error
		if s.Broker != nil {
			errs = append(errs, s.Broker.Close())
		}
		if s.Postgres != nil {
			errs = append(errs, s.Postgres.Close())
		}
		if err := os.RemoveAll(s.dir); err != nil {
			errs = append(errs, fmt.Errorf("remove the stack's folder: %w", err))
		} else {
			s.release()
		}
		s.closed = errors.Join(errs...)
	})
	return s.closed
}

// Check returns an error when an own server is not running.
func (s *Stack) Check() error {
	if s.Broker == nil {
		return errors.Join(s.Postgres.Check(), errors.New("there is no broker: its start failed"))
	}
	return errors.Join(s.Postgres.Check(), s.Broker.Check())
}

// engine returns the container engine for a server, which is looked for at the first call.
func (s *Stack) engine(ctx context.Context) (*engine.Engine, error) {
	if s.options.Engine == nil {
		return nil, errors.New("the stack was given no container engine")
	}
	return s.options.Engine(ctx)
}
