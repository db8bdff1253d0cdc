package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// This file checks, locates and resets the server's binary log.

func (s *Server) isSemiSynchronous() bool { return s.kind == databases.MariaDB }

func (s *Server) checkLogSettings(ctx context.Context) error {
	if s.isSemiSynchronous() && !s.IsManaged() {
		return errors.New("it has the time of a commit only in whole seconds, and outboxtest changes no setting of a server that is given by URL")
	}
	found, err := queryTexts(ctx, s.admin, "SELECT CONCAT_WS(' ', @@log_bin + 0, @@global.binlog_format, @@global.binlog_row_image, @@global.binlog_row_metadata)")
	if err == nil && found[0][0] != "1 ROW FULL FULL" {
		err = errors.New("it needs log_bin, binlog_format = ROW, binlog_row_image = FULL and binlog_row_metadata = FULL")
	}
	return err
}

// clockOffset returns how far the server's clock is ahead of this machine's.
func (s *Server) clockOffset(ctx context.Context) (time.Duration, error) {
	if s.IsManaged() && s.image == "" {
		return 0, nil
	}
	return database.MeasureClockOffset(func() (time.Time, error) {
		var micros int64
		err := s.admin.QueryRowContext(ctx, "SELECT CAST(UNIX_TIMESTAMP(NOW(6)) * 1000000 AS SIGNED)").Scan(&micros)
		return time.UnixMicro(micros), err
	})
}

// usesOldWords reports whether the server's statements about the log still say MASTER.
func (s *Server) usesOldWords() bool {
	return s.kind == databases.MariaDB || strings.HasPrefix(s.version, "8.0.") || strings.HasPrefix(s.version, "8.1.")
}

func (s *Server) endOfLog(ctx context.Context) (logPosition, error) {
	found, err := queryTexts(ctx, s.admin, map[bool]string{true: "SHOW MASTER STATUS", false: "SHOW BINARY LOG STATUS"}[s.usesOldWords()])
	if err != nil || len(found) == 0 {
		return logPosition{}, cmp.Or(err, errors.New("the log is off"))
	}
	offset, err := strconv.ParseUint(found[0][1], 10, 32)
	return logPosition{found[0][0], uint32(offset)}, err
}

// resetLog empties the log. MariaDB first waits for a timer of InnoDB, which is late by as much as the server's clock has gone
// back since the last trial. So that server is restarted then, which takes it only a moment.
func (s *Server) resetLog(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	err := s.endSessions(ctx, readsLogSQL)
	if back := s.clock.SetBackBy(); err == nil && s.kind == databases.MariaDB && back != s.clockSetBackBy {
		s.clockSetBackBy, err = back, s.Handle.Restart(context.WithoutCancel(ctx)) // the next trial needs the server, even if this one is canceled
	}
	if err == nil {
		_, err = s.admin.ExecContext(ctx, map[bool]string{true: "RESET MASTER", false: "RESET BINARY LOGS AND GTIDS"}[s.usesOldWords()])
	}
	if err != nil {
		return fmt.Errorf("empty the binary log: %w", err)
	}
	return nil
}
