package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const baseBackupProgram = "pg_basebackup"

// Standby is a second server that streams from the primary of one trial's database, and can take its place. It ends with
// the trial, so the job keeps its own server. It is not safe for concurrent use.
type Standby struct {
	// OldPrimaries is set by [Standby.DemotePrimary], with one entry for each database of the trial.
	OldPrimaries []*DemotedPrimary

	database *Database
	primary  *Server
	cluster  *cluster
	// server is the standby as a primary. Until it is promoted, only its monitoring connection is used.
	server *Server
	// slots are the target's replication slots at the time when the standby stopped following.
	slots      []database.Slot
	isDetached bool
}

// WhyNoStandby says why [Database.StartStandby] cannot work on a managed server. The result is empty if it can.
func (p *Server) WhyNoStandby() string {
	c, isLocal := p.Managed.(*cluster)
	if !isLocal {
		return "PostgreSQL runs in a container, whose data a standby cannot share: install PostgreSQL and use --postgres local"
	}
	if !c.binaries.has(baseBackupProgram) {
		return "this PostgreSQL has no " + baseBackupProgram + ": install the server and its client programs, and use --postgres local"
	}
	return ""
}

// Primary returns the server that takes the database's writes. That is the job's server until a failover.
func (d *Database) Primary() *Server {
	if promoted := d.promoted.Load(); promoted != nil {
		return promoted
	}
	return d.server
}

func (d *Database) setPrimary(p *Server) {
	for _, db := range d.withOwned() {
		db.promoted.Store(p)
	}
}

// StartStandby takes a base backup of the database's primary, and starts a standby on it. The caller must close the
// standby before it drops the database.
func (d *Database) StartStandby(ctx context.Context) (*Standby, error) {
	own, isLocal := d.server.Managed.(*cluster)
	if !isLocal {
		return nil, errors.New("a standby needs a PostgreSQL that outboxtest has started on this machine")
	}
	c := &cluster{Options: own.Options, binaries: own.binaries, password: own.password, osUser: own.osUser, cancelCleanup: func() {}}
	// The folder lies in that of the job's server, which the guard process removes.
	c.Dir = filepath.Join(own.Dir, "standby-"+rand.Text()[:8])
	c.dataDir = filepath.Join(c.Dir, "postgres")
	s := &Standby{database: d, primary: d.Primary(), cluster: c}
	if err := s.start(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("start a standby of Postgres: %w", err), s.Close(context.WithoutCancel(ctx)))
	}
	return s, nil
}

func (s *Standby) start(ctx context.Context) error {
	c := s.cluster
	if err := errors.Join(c.makeFolder(c.Dir), c.makeFolder(c.dataDir)); err != nil {
		return err
	}
	cancelCleanup, err := server.RegisterCleanup(c.Guard, undoRemoveSharedMemory, c.dataDir)
	if err != nil {
		return err
	}
	c.cancelCleanup = cancelCleanup
	if err := c.takeBaseBackup(ctx, s.primary, c.dataDir, "--write-recovery-conf"); err != nil {
		return err
	}
	if err := c.start(ctx); err != nil {
		return err
	}
	config := s.primary.config.Copy()
	config.Port, config.Fallbacks = uint16(c.port), nil
	s.server = &Server{
		Handle: server.Handle{Managed: c, Options: c.Options.Options.Options}, config: config, majorVersion: s.primary.majorVersion,
		monitorConn: &adminConn{config: config}, createConn: &adminConn{config: config}, dropConn: &adminConn{config: config},
	}
	s.server.Options.RunID += "s" + strconv.Itoa(c.port) // the copy already has databases with the names of the job's server
	return nil
}

// takeBaseBackup copies the files of a running server into an empty folder.
func (c *cluster) takeBaseBackup(ctx context.Context, of *Server, dir string, flags ...string) error {
	return server.RunToCompletion(ctx, c.Programs.Enter(proc.Spec{
		Name: baseBackupProgram, Dir: c.Dir, Env: append(serverEnvironment(), "PGPASSWORD="+c.password), User: c.osUser, Guard: c.Guard, Secrets: []string{c.password},
		Argv: append([]string{
			filepath.Join(c.binaries.dir, baseBackupProgram), "--pgdata", dir, "--host", of.config.Host, "--port", strconv.Itoa(int(of.config.Port)),
			"--username", server.User, "--no-password", "--checkpoint", "fast", "--wal-method", "fetch", "--no-sync", "--no-manifest",
		}, flags...),
	}), 0)
}

// PrimaryAddr returns the host:port of the server that the standby follows.
func (s *Standby) PrimaryAddr() string { return s.primary.Addr() }

// Addr returns the host:port of the standby.
func (s *Standby) Addr() string { return s.server.Addr() }

// Connect opens a direct connection to the standby's copy of the old primary's database. The caller closes it.
func (s *Standby) Connect(ctx context.Context, old *DemotedPrimary) (*pgx.Conn, error) {
	return connect(ctx, s.server.connConfigForDatabase(old.config.Database))
}

// Detach stops the standby when it has everything that the primary has committed so far. It gives the standby the
// database's replication slots by copying their files, as Patroni does. A second call does nothing.
func (s *Standby) Detach(ctx context.Context) (err error) {
	if s.isDetached {
		return nil
	}
	// The slots come first, so that none of them is ahead of the standby's log.
	if s.slots, err = s.database.Slots(ctx); err != nil {
		return err
	}
	if err := s.copySlots(); err != nil {
		return fmt.Errorf("copy the replication slots to the standby: %w", err)
	}
	position, err := s.flushPrimary(ctx)
	if err == nil {
		err = s.await(ctx, "SELECT coalesce(pg_last_wal_replay_lsn() >= $1::text::pg_lsn, false)", position)
	}
	if err == nil {
		err = s.cluster.Process().Signal(syscall.SIGQUIT)
	}
	if err != nil {
		return fmt.Errorf("let the standby catch up: %w", err)
	}
	<-s.cluster.Done()
	s.isDetached = true
	return s.copyOlderWAL(ctx)
}

// flushPrimary makes the primary write out its log, which it may not have done with synchronous_commit off. The result is
// a position after every commit so far.
func (s *Standby) flushPrimary(ctx context.Context) (position string, err error) {
	err = s.primary.monitorConn.scanRow(ctx, "SELECT pg_logical_emit_message(true, 'outboxtest', '')::text FROM set_config('synchronous_commit', 'local', true)", nil, &position)
	return position, err
}

// await asks the standby a question until the answer is true.
func (s *Standby) await(ctx context.Context, question string, args ...any) error {
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	for {
		var isTrue bool
		if err := s.server.monitorConn.scanRow(ctx, question, args, &isTrue); err != nil || isTrue {
			return err
		}
		if err := wait.Sleep(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
}

func (s *Standby) primaryPath(names ...string) string {
	return filepath.Join(s.primary.Managed.(*cluster).dataDir, filepath.Join(names...))
}

// copySlots copies the state of each slot, and the snapshots from which decoding starts.
func (s *Standby) copySlots() error {
	var names []string
	for _, name := range s.database.allNames() {
		names = append(names, commitSlotPrefix+name)
	}
	for _, slot := range s.slots {
		names = append(names, slot.Name)
	}
	for _, name := range names {
		if err := s.copyFile("pg_replslot", name, "state"); err != nil {
			return err
		}
	}
	snapshots, _ := filepath.Glob(s.primaryPath("pg_logical", "snapshots", "*.snap")) // the pattern is valid
	for _, path := range snapshots {
		if err := s.copyFile("pg_logical", "snapshots", filepath.Base(path)); err != nil {
			return err
		}
	}
	return nil
}

// copyOlderWAL copies the log from before the base backup, as far as the slots still need it.
func (s *Standby) copyOlderWAL(ctx context.Context) error {
	const timelineDigits = 8
	var oldest string
	if err := s.primary.monitorConn.scanRow(ctx, "SELECT pg_walfile_name(coalesce(min(restart_lsn), pg_current_wal_lsn())) FROM pg_replication_slots", nil, &oldest); err != nil {
		return fmt.Errorf("find the log that the replication slots need: %w", err)
	}
	segments := func(dir string) []string {
		paths, _ := filepath.Glob(filepath.Join(dir, "????????????????????????")) // the pattern is valid
		return paths
	}
	own := segments(filepath.Join(s.cluster.dataDir, "pg_wal"))
	for _, path := range segments(s.primaryPath("pg_wal")) {
		if name := filepath.Base(path); len(own) > 0 && name[timelineDigits:] >= oldest[timelineDigits:] && name < filepath.Base(own[0]) {
			if err := s.copyFile("pg_wal", name); err != nil {
				return fmt.Errorf("copy the log that the replication slots need: %w", err)
			}
		}
	}
	return nil
}

// copyFile copies a file of the primary's data folder to the standby's. A file that the primary has just removed is
// left out.
func (s *Standby) copyFile(names ...string) error {
	content, err := os.ReadFile(s.primaryPath(names...))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	path := filepath.Join(s.cluster.dataDir, filepath.Join(names...))
	return errors.Join(s.cluster.makeFolder(filepath.Dir(path)), os.WriteFile(path, content, 0o600), server.GiveToUser(s.cluster.osUser, path))
}

// DemotePrimary makes the primary read-only, and detaches the standby if it is still following. The primary's clients
// may go on when it returns.
func (s *Standby) DemotePrimary(ctx context.Context) (err error) {
	for _, name := range s.database.allNames() {
		old, err := demote(ctx, s.primary.connConfigForDatabase(name))
		if s.OldPrimaries = append(s.OldPrimaries, old); err != nil {
			return err
		}
		if err := old.EndReplication(ctx); err != nil {
			return err
		}
	}
	if err := s.Detach(ctx); err != nil {
		return err
	}
	for _, old := range s.OldPrimaries {
		// PostgreSQL allows COMMIT PREPARED in a read-only session. These transactions now belong to the standby.
		if err := rollBackPrepared(ctx, s.primary.config, old.config.Database); err != nil {
			return fmt.Errorf("roll back the prepared transactions of the old primary: %w", err)
		}
		if err := old.claimRecovery(ctx); err != nil {
			return err
		}
	}
	_, err = s.flushPrimary(ctx) // so that [Database.Commits] shows all that the standby lacks
	return err
}

// Promote makes the detached standby the database's primary. Every method of the database uses it from then on.
func (s *Standby) Promote(ctx context.Context, losesSlots bool) error {
	c := s.cluster
	if losesSlots {
		if err := s.loseSlots(ctx); err != nil {
			return fmt.Errorf("remove the target's replication slots: %w", err)
		}
	}
	// PostgreSQL reads the files of slots only at its start. From now on it must get nothing from the old primary.
	// Without a primary, it may notice the request to promote only when it next looks for more of the log.
	settings := map[string]string{"primary_conninfo": "", "wal_retrieve_retry_interval": "10ms"}
	maps.Copy(settings, c.Settings)
	c.Settings = settings
	err := c.Restart(ctx)
	if err == nil {
		err = s.server.monitorConn.exec(ctx, "SELECT pg_promote(false)")
	}
	if err == nil {
		err = s.await(ctx, "SELECT NOT pg_is_in_recovery()")
	}
	if err != nil {
		return fmt.Errorf("promote the standby: %w", err)
	}
	s.database.setPrimary(s.server)
	return s.advanceSlots(ctx)
}

// loseSlots removes the target's slots from both servers, because a standby that lacks them passes that on.
func (s *Standby) loseSlots(ctx context.Context) error {
	for _, slot := range s.slots {
		if err := os.RemoveAll(filepath.Join(s.cluster.dataDir, "pg_replslot", slot.Name)); err != nil {
			return err
		}
	}
	s.slots = nil
	return s.primary.monitorConn.withConn(ctx, func(conn *pgx.Conn) error { return dropSlots(ctx, conn, s.database.name) })
}

// advanceSlots moves each slot to the position that its client had confirmed. The slot's file may have an older one.
func (s *Standby) advanceSlots(ctx context.Context) error {
	copies, err := s.database.Slots(ctx)
	if err != nil {
		return err
	}
	for _, slot := range s.slots {
		if !slices.ContainsFunc(copies, func(c database.Slot) bool { return c.Name == slot.Name && c.ConfirmedFlushLSN < slot.ConfirmedFlushLSN }) {
			continue
		}
		var moved bool
		if err := s.database.Conn().QueryRow(ctx, "SELECT true FROM pg_replication_slot_advance($1, $2::text::pg_lsn)",
			slot.Name, fmt.Sprintf("%X/%X", slot.ConfirmedFlushLSN>>32, uint32(slot.ConfirmedFlushLSN))).Scan(&moved); err != nil {
			return fmt.Errorf("advance the slot %s on the new primary: %w", slot.Name, err)
		}
	}
	return nil
}

// Close removes the standby, and gives the database back to its former primary. Several standbys of one database must
// be closed in reverse order.
func (s *Standby) Close(ctx context.Context) (err error) {
	s.database.setPrimary(s.primary)
	for _, old := range s.OldPrimaries {
		err = errors.Join(err, old.restore(ctx))
	}
	if s.server != nil {
		err = errors.Join(err, s.server.Close())
	} else {
		err = errors.Join(err, s.cluster.Close())
	}
	return errors.Join(err, os.RemoveAll(s.cluster.Dir))
}
