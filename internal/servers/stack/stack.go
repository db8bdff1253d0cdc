package stack

import (
	"cmp"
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

	"github.com/outboxtest/outboxtest/internal/host/clock"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// These are the start methods that Options.DatabaseSource and Options.BrokerSource accept instead of a URL.
const (
	Auto      = server.Auto
	Local     = server.Local
	Container = server.Container
	Embedded  = server.Embedded
)

// Options configures the servers that [Start] starts or connects to.
type Options struct {
	// DatabaseKind is the kind of database that the stack begins with. If it is empty, the scheme of the database's URL selects
	// the kind. Without a URL the default is PostgreSQL.
	DatabaseKind databases.Kind
	// DatabaseSource is a URL or a start method. Local uses the programs that are installed on this machine. Container uses the
	// official image. Embedded uses a PostgreSQL that is downloaded once. The default, Auto, tries these methods in that order.
	DatabaseSource string
	// DatabaseBinDir is the folder with the server's programs. If it is empty, Start searches for them.
	DatabaseBinDir string
	// DatabaseVersion is the series to prefer in that search for a server of DatabaseKind. It may be empty.
	DatabaseVersion string
	// DatabaseSettings override the settings of a managed server, for example synchronous_commit: off.
	DatabaseSettings map[string]string
	// DatabaseSeeds lets the servers of several stacks begin from copies of one data folder. It may be nil.
	DatabaseSeeds *engines.Seeds
	// InstallClock returns the library of the clock that skips, or the reason why there is none. If the function is nil, all
	// time is real.
	InstallClock func() (*clock.Library, error)
	// BrokerSource is a URL or a start method. Local starts a child process, and Container starts a container. The
	// default, Auto, tries these two methods in that order.
	BrokerSource string
	// StartsBrokerLater tells Start to return without a broker, for which the caller then calls UseBroker. If BrokerKind is
	// set, that broker starts in the background meanwhile.
	StartsBrokerLater bool
	// BrokerKind is the kind of broker, one of [brokers.Kinds]. If this field is empty, the scheme of the broker's URL
	// selects the kind. Without a URL the default is NATS.
	BrokerKind string
	// BrokerPool lets several stacks share a broker, if its kind can keep them apart. It may be nil.
	BrokerPool *server.Pool
	// FindEngine returns the container engine. The function must return the same engine for all jobs of a run. The
	// caller must close every [Stack] first, and then the engine. If the function is nil, containers are not
	// available.
	FindEngine func(ctx context.Context) (*engine.Engine, error)
	// DatabaseImage and BrokerImage replace the official images.
	DatabaseImage, BrokerImage string
	// ImageByKind names the images whose programs run as local processes, unless another option chooses that server.
	ImageByKind map[string]string
	// OpenImage opens those, and the default image of a server that this machine lacks. It is nil if there are none.
	// Its result must share Dir, the seeds and the clock's folder. The caller closes it.
	OpenImage func(ctx context.Context, name string) (*isolate.Chroot, error)
	// Dir is the folder for the servers' data and logs. Start creates it and Close removes it. Empty means a new
	// folder in TempDir.
	Dir string
	// MaxLogBytes is the size limit of each server's log file, as in [proc.Spec]. Zero selects the default limit.
	MaxLogBytes int64
	// Guard is the process that cleans up if the harness is killed. If it is nil, nothing is cleaned up.
	Guard *proc.Guard
	// RoleCommand returns the command and the extra environment variables that make the harness's own binary call
	// [BrokerMain].
	RoleCommand func(name string) (argv, env []string)
	// Log receives the harness's messages about the servers. If it is nil, the messages are discarded.
	Log *slog.Logger
	// RunID is part of the name of everything that the run creates on a server. It consists of lower-case letters
	// and digits, and must differ between runs that share a server. Empty means a random id.
	RunID string
}

// Stack holds the servers of one job: one database server and one broker.
type Stack struct {
	Database database.Server
	Broker   broker.Broker
	// Clock is the clock of the database and of the target. If it is nil, WhyRealClock says why.
	Clock        *clock.Clock
	WhyRealClock string

	options            Options
	images             serverImages
	brokerImage        string      // empty unless the broker runs in a container
	earlyStart         *earlyStart // nil once the broker has been asked for
	dir                string
	startedBrokerCount int // brokers started so far; used in the names of their folders
	// destinations holds the servers that UseDestination has started, by name and kind.
	// The proxies may add one while a trial runs, so destinationsMu guards the map.
	destinations   map[string]broker.Broker
	destinationsMu sync.Mutex
	// targetSettings are the settings that UseDatabase has added to those of the options.
	targetSettings map[string]string
	cancelCleanup  func() // tells the guard process that dir is gone
	clockOnce      sync.Once
	closeOnce      sync.Once
	closeErr       error
}

func (o Options) firstDatabaseKind() databases.Kind {
	if scheme, _, isURL := strings.Cut(o.DatabaseSource, "://"); isURL {
		byURL, _ := databases.OfScheme(scheme)
		return cmp.Or(byURL.Kind, databases.Default)
	}
	return cmp.Or(o.DatabaseKind, databases.Default)
}

var validRunID = regexp.MustCompile(`^[a-z0-9]{1,24}$`)

// startFailureGracePeriod is how long one server may keep starting after the other server has failed. The delay
// lets the server that is still starting report its own error.
const startFailureGracePeriod = time.Second

// Start starts both servers in parallel, or connects to them. If one server fails to start, Start cancels the
// other after a short delay. Cancelling the context after Start has returned does not stop the servers. Call Close
// to stop them.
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
	s := &Stack{options: o, images: serverImages{wantedByKind: o.ImageByKind}}
	if err := s.createDataDir(); err != nil {
		return nil, err
	}
	starting, cancelStart := context.WithCancel(ctx)
	defer cancelStart()
	var servers sync.WaitGroup
	var errDatabase, errBroker error
	servers.Go(func() {
		s.clockOnce.Do(s.createClock)
		if s.Database, errDatabase = s.startDatabase(starting, o.firstDatabaseKind(), s.dir, nil); errDatabase != nil {
			time.AfterFunc(startFailureGracePeriod, cancelStart)
		}
	})
	if !o.StartsBrokerLater {
		servers.Go(func() {
			if s.Broker, errBroker = startBroker(starting, s); errBroker != nil {
				time.AfterFunc(startFailureGracePeriod, cancelStart)
			}
		})
	} else if o.BrokerKind != "" {
		s.startBrokerEarly(ctx)
	}
	servers.Wait()
	switch {
	case errDatabase != nil && errors.Is(errBroker, context.Canceled) && ctx.Err() == nil:
		errBroker = nil
	case errBroker != nil && errors.Is(errDatabase, context.Canceled) && ctx.Err() == nil:
		errDatabase = nil
	}
	if err := errors.Join(errDatabase, errBroker); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// createDataDir creates the folder for the servers' data. Before that, it tells the guard process to remove the folder
// if the harness is killed.
func (s *Stack) createDataDir() error {
	dir := s.options.Dir
	if dir == "" {
		dir = filepath.Join(TempDir(), "outboxtest-"+s.options.RunID+"-"+rand.Text()[:8])
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("the path of the stack's folder: %w", err)
	}
	if s.cancelCleanup, err = server.RegisterCleanup(s.options.Guard, removePathCleanupKind, dir); err != nil {
		return err
	}
	s.dir = dir
	return makeServerDir(dir)
}

// UseBroker makes sure that the running broker is of the given kind, one of [brokers.Kinds]. A broker of another
// kind is closed, and its data is lost. Cancelling the context after UseBroker has returned does not stop the
// broker.
func (s *Stack) UseBroker(ctx context.Context, kind string) error {
	if kind != s.options.BrokerKind {
		s.endEarlyStart()
	} else if err := s.awaitEarlyBroker(ctx); err != nil {
		return err
	}
	if s.Broker != nil && s.Broker.Descriptor().Kind == brokers.Kind(kind) && !s.images.hasChanged(kind) {
		return nil
	}
	if s.Broker != nil {
		if err := s.Broker.Close(); err != nil {
			return fmt.Errorf("end %s: %w", s.Broker.Descriptor().DisplayName, err)
		}
	}
	s.options.BrokerKind = kind
	if s.Broker = s.takeNextBroker(kind); s.Broker != nil {
		return nil
	}
	var err error
	s.Broker, err = startBroker(ctx, s)
	return err
}

// UseOwnBroker makes sure that no other job shares the broker, so that a fault may end it. The job must have no stream. If a new
// broker does not start, the shared one stays.
func (s *Stack) UseOwnBroker(ctx context.Context) error {
	shared := s.Broker
	if shared.TakeOver() {
		return nil
	}
	own, err := s.startLocalBroker(ctx, shared.Descriptor(), nil)
	if err != nil {
		return fmt.Errorf("start a broker for one job alone: %w", err)
	}
	s.Broker = own
	return shared.Close()
}

// Dir returns the folder with the servers' data and logs. Close removes it.
func (s *Stack) Dir() string { return s.dir }

// BrokerImage returns the image of the broker's container. It is empty if the harness started no container.
func (s *Stack) BrokerImage() string { return s.brokerImage }

// Close drops the databases and streams that the harness created, stops the managed servers and removes their
// folder. A second call returns the same result.
func (s *Stack) Close() error {
	s.closeOnce.Do(func() {
		errs := []error{s.forEachDestination(broker.Broker.Close)}
		s.endEarlyStart()
		if s.Broker != nil {
			errs = append(errs, s.Broker.Close())
		}
		if s.Database != nil {
			errs = append(errs, s.Database.Close())
		}
		errs = append(errs, s.Clock.Close())
		if err := os.RemoveAll(s.dir); err != nil {
			errs = append(errs, fmt.Errorf("remove the stack's folder: %w", err))
		} else {
			s.cancelCleanup()
		}
		s.closeErr = errors.Join(errs...)
	})
	return s.closeErr
}

// Check returns an error if a managed server is not running.
func (s *Stack) Check() error {
	if s.Broker == nil {
		return errors.Join(s.Database.Check(), errors.New("there is no broker: its start failed"))
	}
	return errors.Join(s.Database.Check(), s.Broker.Check(), s.forEachDestination(broker.Broker.Check))
}

// containerEngine returns the container engine. The first call searches for it.
func (s *Stack) containerEngine(ctx context.Context) (*engine.Engine, error) {
	if s.options.FindEngine == nil {
		return nil, errors.New("the stack was given no container engine")
	}
	return s.options.FindEngine(ctx)
}
