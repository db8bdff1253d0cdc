package capture

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// keepaliveInterval is how often an idle client sends its status to PostgreSQL. The interval is far below
// wal_sender_timeout, which is one minute by default.
const keepaliveInterval = 100 * time.Millisecond

// silenceTimeout is how long the server may stay silent before the connection counts as dead. The timeout is
// needed because a connection can die without reporting an error.
const silenceTimeout = 2 * time.Second

// Stream reads whole transactions from a replication slot, on its own connection. PostgreSQL's documentation
// describes the messages in "Logical Streaming Replication Protocol" and "Streaming Replication Protocol".
type Stream struct {
	conn         *pgconn.PgConn
	relationByID map[uint32]*pglogrepl.RelationMessage
	// deliveredLSN is the WAL position at the end of the last transaction that Next returned. confirmedLSN is the
	// position up to which the server may discard the WAL.
	deliveredLSN, confirmedLSN      pglogrepl.LSN
	nextKeepaliveAt, lastReceivedAt time.Time
}

// OpenStream starts streaming at the slot's last confirmed WAL position. The caller must close the stream.
func OpenStream(ctx context.Context, slot string) (*Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, parts.BatchTimeout)
	defer cancel()
	config, err := pgconn.ParseConfig(os.Getenv(targets.EnvPostgresURL))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", targets.EnvPostgresURL, err)
	}
	config.RuntimeParams["replication"] = "database"
	config.RuntimeParams["application_name"] = os.Getenv(targets.EnvInstance)
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("connect for replication: %w", err)
	}
	s := &Stream{conn: conn, relationByID: map[uint32]*pglogrepl.RelationMessage{}, nextKeepaliveAt: time.Now().Add(keepaliveInterval), lastReceivedAt: time.Now()}
	// With a start position of 0, PostgreSQL resumes at the last WAL position that was confirmed for the slot.
	err = pglogrepl.StartReplication(ctx, conn, slot, 0, pglogrepl.StartReplicationOptions{
		PluginArgs: []string{"proto_version '1'", "publication_names '" + publicationName + "'"},
	})
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("start replication: %w", err)
	}
	return s, nil
}

// Close ends the stream and its connection.
func (s *Stream) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	_ = s.conn.Close(ctx)
}

// Next returns the rows that the next committed transaction inserted into the table. It returns no rows when the
// stream is idle, so that the caller can do other work.
func (s *Stream) Next(ctx context.Context, table string) (rows []map[string]string, err error) {
	inTransaction := false
	for {
		m, err := s.receive(ctx)
		if err != nil {
			return nil, err
		}
		switch m := m.(type) {
		case nil:
			if !inTransaction {
				return nil, s.KeepAlive(ctx)
			}
			if err := s.KeepAlive(ctx); err != nil {
				return nil, err
			}
		case pglogrepl.PrimaryKeepaliveMessage:
			if !inTransaction {
				// The server has sent all transactions up to the WAL position in this keepalive. The caller has
				// already published those transactions, because it calls Next only after publishing.
				s.deliveredLSN = max(s.deliveredLSN, m.ServerWALEnd)
				return nil, nil
			}
			if m.ReplyRequested {
				if err := s.sendStatus(ctx); err != nil {
					return nil, err
				}
			}
		case *pglogrepl.BeginMessage:
			inTransaction, rows = true, nil
		case *pglogrepl.RelationMessage:
			s.relationByID[m.RelationID] = m
		case *pglogrepl.InsertMessage:
			row, err := s.decodeRow(m, table)
			if err != nil {
				return nil, err
			}
			if row != nil {
				rows = append(rows, row)
			}
		case *pglogrepl.CommitMessage:
			s.deliveredLSN = m.TransactionEndLSN
			return rows, nil
		}
	}
}

// receive returns the next message, or nil if none arrives before the next keepalive is due.
func (s *Stream) receive(ctx context.Context) (any, error) {
	ctx, cancel := context.WithDeadline(ctx, s.nextKeepaliveAt)
	defer cancel()
	raw, err := s.conn.ReceiveMessage(ctx)
	switch {
	case err != nil && pgconn.Timeout(err):
		if time.Since(s.lastReceivedAt) > silenceTimeout {
			return nil, fmt.Errorf("receive: the server has not answered for %v", silenceTimeout)
		}
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("receive: %w", err)
	}
	s.lastReceivedAt = time.Now()
	if publishErr, ok := raw.(*pgproto3.ErrorResponse); ok {
		return nil, fmt.Errorf("receive: %s", publishErr.Message)
	}
	data, ok := raw.(*pgproto3.CopyData)
	if !ok || len(data.Data) == 0 {
		return nil, fmt.Errorf("receive: the server ended the stream with a %T", raw)
	}
	switch data.Data[0] {
	case pglogrepl.PrimaryKeepaliveMessageByteID:
		return pglogrepl.ParsePrimaryKeepaliveMessage(data.Data[1:])
	case pglogrepl.XLogDataByteID:
		x, err := pglogrepl.ParseXLogData(data.Data[1:])
		if err != nil {
			return nil, fmt.Errorf("receive: %w", err)
		}
		m, err := pglogrepl.Parse(x.WALData)
		if err != nil {
			return nil, fmt.Errorf("receive: %w", err)
		}
		return m, nil
	}
	return nil, fmt.Errorf("receive: an unknown message %q", data.Data[0])
}

// decodeRow returns the inserted values by column name. It returns nil for a row of another table.
func (s *Stream) decodeRow(m *pglogrepl.InsertMessage, table string) (map[string]string, error) {
	relation := s.relationByID[m.RelationID]
	if relation == nil || len(relation.Columns) != len(m.Tuple.Columns) {
		return nil, fmt.Errorf("the server sent a row of relation %d without describing its columns", m.RelationID)
	}
	if relation.RelationName != table {
		return nil, nil
	}
	row := map[string]string{}
	for i, c := range m.Tuple.Columns {
		row[relation.Columns[i].Name] = string(c.Data)
	}
	return row, nil
}

// Confirm tells the server that it may discard everything that Next has returned so far.
func (s *Stream) Confirm(ctx context.Context) error {
	if s.deliveredLSN <= s.confirmedLSN {
		return s.KeepAlive(ctx)
	}
	s.confirmedLSN = s.deliveredLSN
	return s.sendStatus(ctx)
}

// KeepAlive sends the client's status if a keepalive is due. KeepAlive does not advance the confirmed WAL
// position.
func (s *Stream) KeepAlive(ctx context.Context) error {
	if time.Now().Before(s.nextKeepaliveAt) {
		return nil
	}
	return s.sendStatus(ctx)
}

// sendStatus reports the confirmed WAL position to the server. A position that is only received, and not yet
// confirmed, is never reported.
func (s *Stream) sendStatus(ctx context.Context) error {
	s.nextKeepaliveAt = time.Now().Add(keepaliveInterval)
	err := pglogrepl.SendStandbyStatusUpdate(ctx, s.conn, pglogrepl.StandbyStatusUpdate{
		WALWritePosition: s.confirmedLSN, ReplyRequested: time.Since(s.lastReceivedAt) > silenceTimeout/2,
	})
	if err != nil {
		return fmt.Errorf("confirm a position: %w", err)
	}
	return nil
}
