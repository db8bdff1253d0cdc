package mysql

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// readsLogSQL is true for a session that streams the log. The server notices that its client has left only at the next commit.
const readsLogSQL = "command LIKE 'Binlog Dump%'"

// transaction is what InnoDB says of a session's open transaction.
type transaction struct {
	id           string
	waitsForLock bool
}

var (
	transactionPattern = lazyregexp.New(`^([^,]+), ACTIVE`)
	threadPattern      = lazyregexp.New(`(?m)^(?:MySQL|MariaDB) thread id (\d+),`)
)

// openTransactions reads the status text of InnoDB. The table innodb_trx would not do: it is a cache that is refreshed only
// after nobody has read it for 100 ms.
func (s *Server) openTransactions(ctx context.Context) (map[uint64]transaction, error) {
	status, err := queryTexts(ctx, s.admin, "SHOW ENGINE INNODB STATUS")
	if hasErrorNumber(err, errorAccessDenied) {
		return nil, fmt.Errorf("the user %s needs the privilege PROCESS, so that outboxtest can see open transactions: %w", s.user, err)
	} else if err != nil {
		return nil, err
	}
	return parseTransactions(status[0][2]), nil
}

func parseTransactions(status string) map[uint64]transaction {
	bySession := map[uint64]transaction{}
	for _, text := range strings.Split(status, "\n---TRANSACTION ")[1:] {
		head, thread := transactionPattern.FindStringSubmatch(text), threadPattern.FindStringSubmatchIndex(text)
		if head == nil || thread == nil {
			continue
		}
		id, _ := strconv.ParseUint(text[thread[2]:thread[3]], 10, 64) // these are digits
		bySession[id] = transaction{head[1], strings.Contains(text[:thread[0]], "\nLOCK WAIT ")}
	}
	return bySession
}

// process is a row of the server's list of sessions.
type process struct {
	id                          uint64
	host, command, state, query string
}

func (s *Server) listProcesses(ctx context.Context, condition string) (list []process, err error) {
	found, err := queryTexts(ctx, s.admin, "SELECT id, host, command, state, LEFT(info, 1000) FROM information_schema.processlist WHERE "+condition+" ORDER BY id")
	for _, row := range found {
		id, _ := strconv.ParseUint(row[0], 10, 64) // the column is a number
		list = append(list, process{id, row[1], row[2], row[3], row[4]})
	}
	return list, err
}

// targetProcesses lists the target's sessions in the database and the owned ones. The server's own scheduler has no client.
func (d *Database) targetProcesses(ctx context.Context) ([]process, error) {
	var names []string
	for _, db := range d.withOwned() {
		names = append(names, quoteText(db.name))
	}
	return d.server.listProcesses(ctx, "db IN ("+strings.Join(names, ", ")+") AND host LIKE '%:%' AND "+isForeignSQL+" AND NOT "+readsLogSQL)
}

// Backends counts a running statement as a transaction, because it may still begin one and commit it.
func (d *Database) Backends(ctx context.Context) (list []database.Backend, err error) {
	processes, err := d.targetProcesses(ctx)
	var open map[uint64]transaction
	if err == nil && len(processes) > 0 {
		open, err = d.server.openTransactions(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("list the sessions of the database %s: %w", d.name, err)
	}
	for _, p := range processes {
		b := database.Backend{ID: p.id, Transaction: open[p.id].id, IsActive: p.command != "Sleep", ClientName: p.host}
		if b.IsActive && b.Transaction == "" && p.state != waitsForUserLock {
			b.Transaction = "a statement"
		}
		list = append(list, b)
	}
	return list, nil
}

const waitsForUserLock = "User lock"

var userLockPattern = lazyregexp.New(`(?i)\bget_lock\s*\(\s*'([^'\\]*)'`)

// IsBlockedBy cannot ask who holds a row's lock, because only a cache or the performance schema would tell. A session counts as
// blocked by the holders if one of them has an open transaction, and it still waits at a second look.
func (d *Database) IsBlockedBy(ctx context.Context, waiters, holders []uint64) (bool, error) {
	const betweenLooks = 20 * time.Millisecond
	blocked, err := d.blockedSessions(ctx, waiters, holders)
	if err == nil && len(blocked) > 0 {
		if err = wait.Sleep(ctx, betweenLooks); err == nil {
			blocked, err = d.blockedSessions(ctx, blocked, holders)
		}
	}
	if err != nil {
		return false, fmt.Errorf("find the blocked sessions of the database %s: %w", d.name, err)
	}
	return len(blocked) > 0, nil
}

func (d *Database) blockedSessions(ctx context.Context, waiters, holders []uint64) (blocked []uint64, err error) {
	processes, err := d.targetProcesses(ctx)
	processes = slices.DeleteFunc(processes, func(p process) bool { return p.command == "Sleep" || !slices.Contains(waiters, p.id) })
	if err != nil || len(processes) == 0 {
		return nil, err
	}
	open, err := d.server.openTransactions(ctx)
	isHolderOpen := slices.ContainsFunc(holders, func(id uint64) bool { return open[id].id != "" })
	for _, p := range processes {
		waits := isHolderOpen && (open[p.id].waitsForLock || p.state == waitsForUserLock || strings.HasPrefix(p.state, "Waiting for table"))
		if name := userLockPattern.FindStringSubmatch(p.query); name != nil && p.state == waitsForUserLock && err == nil {
			var holder uint64
			err = d.server.admin.QueryRowContext(ctx, "SELECT COALESCE(IS_USED_LOCK(?), 0)", name[1]).Scan(&holder)
			waits = slices.Contains(holders, holder)
		}
		if waits {
			blocked = append(blocked, p.id)
		}
	}
	return blocked, err
}

// CountPreparedTransactions counts those of the whole server, which does not say in which database they have written.
func (d *Database) CountPreparedTransactions(ctx context.Context) (int, error) {
	list, err := queryTexts(ctx, d.server.admin, "XA RECOVER")
	if err != nil && (d.server.IsManaged() || !isRefusal(err)) { // a user who may not recover them has none to wait for
		return 0, fmt.Errorf("list the prepared transactions: %w", err)
	}
	return len(list), nil
}

func (s *Server) rollBackPrepared(ctx context.Context) error {
	list, err := queryTexts(ctx, s.admin, "XA RECOVER")
	for _, row := range list {
		length, _ := strconv.Atoi(row[1]) // the column is a number
		_, rollbackErr := s.admin.ExecContext(ctx, fmt.Sprintf("XA ROLLBACK X'%x', X'%x', %s", row[3][:length], row[3][length:], row[0]))
		if !hasErrorNumber(rollbackErr, errorUnknownXID, errorXARolledBack) {
			err = cmp.Or(err, rollbackErr)
		}
	}
	return err
}

// endSessions kills the sessions that meet the condition, and waits until they are gone.
func (s *Server) endSessions(ctx context.Context, condition string) error {
	for {
		processes, err := s.listProcesses(ctx, condition)
		if err != nil || len(processes) == 0 {
			return err
		}
		for _, p := range processes {
			if _, err := s.admin.ExecContext(ctx, fmt.Sprint("KILL ", p.id)); err != nil && !hasErrorNumber(err, errorUnknownThread) {
				return err
			}
		}
		if err := wait.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}
}
