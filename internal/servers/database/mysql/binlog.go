package mysql

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	gomysql "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// binlog reads the commits of one trial from the binary log, as a replica does.
//
// The time of a commit has to lie between its request and its reply, because that shows who has committed. MySQL logs that time.
// MariaDB logs only whole seconds. There the harness is a semi-synchronous replica, for which the server holds back its reply,
// and it notes when each commit arrives.
type binlog struct {
	server *Server
	// control serializes the users of stream, and decoding guards decoder against the stream's goroutine.
	control, decoding sync.Mutex
	decoder           *logDecoder // nil until the log is watched
	stream            *logStream
	isClosed          bool
	// serverAhead is how far the server's clock is ahead of this machine's.
	serverAhead time.Duration
}

// logStream is one connection that receives the log.
type logStream struct {
	syncer *replication.BinlogSyncer
	conn   net.Conn
	ended  chan struct{}
	err    error // set when ended is closed
}

func (s *logStream) hasEnded() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

func (s *logStream) close() {
	if s != nil {
		_ = s.conn.Close() // this ends the library's read at once
		s.syncer.Close()
		<-s.ended
	}
}

// firstReplicaID is far from the ids that people give to their replicas.
const firstReplicaID = 4_000_000_000

// WatchCommits makes [Database.Commits] show all transactions from now on.
func (d *Database) WatchCommits(ctx context.Context) error {
	if err := d.log.start(ctx, d.name); err != nil {
		return fmt.Errorf("the harness cannot read the binary log of this %s (%w)", d.server.Descriptor().DisplayName, err)
	}
	return nil
}

func (b *binlog) start(ctx context.Context, name string) (err error) {
	b.control.Lock()
	defer b.control.Unlock()
	if b.decoder != nil {
		b.decoding.Lock()
		defer b.decoding.Unlock()
		b.decoder.watch(name)
		return nil
	}
	if err := b.server.checkLogSettings(ctx); err != nil {
		return err
	}
	if b.serverAhead, err = b.server.clockOffset(ctx); err != nil {
		return err
	}
	end, err := b.server.endOfLog(ctx)
	if err != nil {
		return err
	}
	b.decoder = newLogDecoder(end, b.commitTime)
	b.decoder.watch(name)
	if err := b.connect(ctx); err != nil {
		b.decoder = nil
		return err
	}
	return nil
}

// commitTime returns the time of a commit that has just arrived. The logged time is zero on MariaDB.
func (b *binlog) commitTime(logged time.Time) time.Time {
	if logged.IsZero() {
		return b.server.clock.Now()
	}
	return logged.Add(-b.serverAhead)
}

// connect replaces the stream by one that goes on after the last whole transaction. The caller holds control.
func (b *binlog) connect(ctx context.Context) error {
	s := b.server
	b.stream.close()
	b.stream = nil
	if s.isSemiSynchronous() {
		if _, err := s.admin.ExecContext(ctx, "SET GLOBAL rpl_semi_sync_master_enabled = ON"); err != nil {
			return err
		}
	}
	stream := &logStream{ended: make(chan struct{})}
	stream.syncer = replication.NewBinlogSyncer(replication.BinlogSyncerConfig{
		ServerID: firstReplicaID + rand.Uint32N(1<<24), Flavor: string(s.kind), User: s.user, Password: s.password,
		SemiSyncEnabled: s.isSemiSynchronous(), FillZeroLogPos: true, DisableRetrySync: true, DiscardGTIDSet: true, EventCacheCount: 1,
		TimestampStringLocation: time.UTC, Logger: slog.New(slog.DiscardHandler), SynchronousEventHandler: b,
		// The library would connect again to kill its session by its id. After a restart that id may be one of the target's.
		Dialer: func(_ context.Context, network, _ string) (conn net.Conn, err error) {
			if stream.conn != nil {
				return nil, net.ErrClosed
			}
			stream.conn, err = new(net.Dialer).DialContext(ctx, network, s.addr)
			return stream.conn, err
		},
	})
	from := b.decoder.rewind()
	events, err := stream.syncer.StartSync(gomysql.Position{Name: from.file, Pos: from.offset})
	if err != nil {
		stream.syncer.Close()
		return err
	}
	go func() {
		defer close(stream.ended)
		_, stream.err = events.GetEvent(context.Background()) // the events go to the handler, so only an error comes
	}()
	b.stream = stream
	return nil
}

// HandleEvent is called by the stream, before it acknowledges the event.
func (b *binlog) HandleEvent(e *replication.BinlogEvent) error {
	b.decoding.Lock()
	defer b.decoding.Unlock()
	b.decoder.add(e)
	return nil
}

// resume goes on reading after a restart of the server.
func (b *binlog) resume(ctx context.Context) error {
	b.control.Lock()
	defer b.control.Unlock()
	if b.decoder == nil || b.isClosed {
		return nil
	}
	if err := b.connect(ctx); err != nil {
		return fmt.Errorf("go on reading the binary log: %w", err)
	}
	return nil
}

// awaitEnd waits until the stream has brought all that the log holds now.
func (b *binlog) awaitEnd(ctx context.Context) error {
	b.control.Lock()
	defer b.control.Unlock()
	if b.decoder == nil || b.isClosed {
		return errors.New("the log is not being read")
	}
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	end, err := b.server.endOfLog(ctx)
	if err == nil && (b.stream == nil || b.stream.hasEnded()) {
		err = b.connect(ctx)
	}
	for ; err == nil; err = wait.Sleep(ctx, 200*time.Microsecond) {
		hasEnded := b.stream.hasEnded()
		b.decoding.Lock()
		isThere := b.decoder.position.number() >= end.number()
		if b.decoding.Unlock(); isThere {
			return nil
		} else if hasEnded {
			return b.stream.err
		}
	}
	return err
}

// Commits returns the transactions that committed after the call of [Database.WatchCommits].
func (d *Database) Commits(ctx context.Context) (list []database.Commit, err error) {
	var sequences []string // their rows are no data, and are logged in the midst of another transaction
	if err = d.log.awaitEnd(ctx); err == nil && d.server.kind == databases.MariaDB {
		sequences, err = listObjects(ctx, d.server.admin, d.name, "SEQUENCE")
	}
	if err != nil {
		return nil, fmt.Errorf("read the commits of the database %s: %w", d.name, err)
	}
	d.log.decoding.Lock()
	defer d.log.decoding.Unlock()
	for _, c := range d.log.decoder.commitsByDatabase[d.name] {
		if len(sequences) > 0 {
			c.Changes = slices.DeleteFunc(slices.Clone(c.Changes), func(change outboxrow.Change) bool { return slices.Contains(sequences, change.Table) })
		}
		if c.Owner = d.owner; len(c.Changes) > 0 {
			list = append(list, c)
		}
	}
	return list, nil
}

// FlushCommits does nothing, because the server logs a transaction before it answers.
func (*Database) FlushCommits(context.Context) error { return nil }

// ignoreSession leaves the transactions of one of the harness's sessions out. It is needed only on an external server.
func (b *binlog) ignoreSession(id uint32) {
	b.control.Lock()
	defer b.control.Unlock()
	if b.decoder != nil {
		b.decoding.Lock()
		defer b.decoding.Unlock()
		b.decoder.isOwnSession[id] = true
	}
}

func (b *binlog) isWatched() bool {
	b.control.Lock()
	defer b.control.Unlock()
	return b.decoder != nil
}

// ownSessionID returns the id of the session that sends the log to the harness, or 0.
func (b *binlog) ownSessionID() uint32 {
	b.control.Lock()
	defer b.control.Unlock()
	if b.stream == nil || b.stream.hasEnded() {
		return 0
	}
	return b.stream.syncer.LastConnectionID()
}

// stop ends what the server does for the harness's stream.
func (b *binlog) stop(ctx context.Context) error {
	if s := b.server; s.isSemiSynchronous() && b.isWatched() {
		if _, err := s.admin.ExecContext(ctx, "SET GLOBAL rpl_semi_sync_master_enabled = OFF"); err != nil {
			return fmt.Errorf("stop reading the binary log: %w", err)
		}
	}
	id := b.ownSessionID()
	if id == 0 {
		return nil
	}
	return b.server.endSessions(ctx, fmt.Sprint("id = ", id, " AND ", readsLogSQL))
}

func (b *binlog) close() {
	b.control.Lock()
	defer b.control.Unlock()
	b.stream.close()
	b.stream, b.isClosed = nil, true
}
