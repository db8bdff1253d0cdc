package mysql

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
	"uuid"

	gomysql "github.com/go-sql-driver/mysql"

	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// These are the numbers of the server's errors that the harness tells apart.
const (
	errorUnknownThread = 1094
	errorLockTimeout   = 1205 // MariaDB also answers NOWAIT with it
	errorDeadlock      = 1213
	errorAccessDenied  = 1227
	errorUnknownXID    = 1397
	errorXARolledBack  = 1402
	errorTLSRequired   = 3159
	errorLockedNoWait  = 3572
)

func hasErrorNumber(err error, numbers ...uint16) bool {
	refusal, ok := errors.AsType[*gomysql.MySQLError](err)
	return ok && slices.Contains(numbers, refusal.Number)
}

// isRefusal reports whether the error is the server's answer, and not a failure of the connection.
func isRefusal(err error) bool {
	_, ok := errors.AsType[*gomysql.MySQLError](err)
	return ok
}

// refusalText returns the server's error without the driver's prefix.
func refusalText(err error) string {
	if refusal, ok := errors.AsType[*gomysql.MySQLError](err); ok {
		return fmt.Sprintf("%s (error %d)", refusal.Message, refusal.Number)
	}
	return err.Error()
}

func newConfig(addr, user, password string) *gomysql.Config {
	config := gomysql.NewConfig()
	config.Net, config.Addr, config.User, config.Passwd = "tcp", addr, user, password
	config.Logger, config.InterpolateParams, config.MultiStatements = &gomysql.NopLogger{}, true, true
	return config
}

func parseURL(address string) (*gomysql.Config, error) {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.User.Username() == "" {
		return nil, fmt.Errorf("read the URL %s: write it as mysql://user:password@host:port", server.RedactURL(address))
	}
	password, _ := u.User.Password()
	config := newConfig(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), databases.Of(databases.MySQL).DefaultPort)), u.User.Username(), password)
	config.DBName = strings.TrimPrefix(u.Path, "/")
	return config, nil
}

// CanReadURL reports whether the URL of a server can be read.
func CanReadURL(address string) bool {
	_, err := parseURL(address)
	return err == nil
}

// logIn opens a session and closes it. That also fills the cache of MySQL's caching_sha2_password, without which most drivers
// cannot log in over a plain connection.
func logIn(ctx context.Context, addr, user, password string) error {
	const timeout = 5 * time.Second // another program may have taken the port, and never answer
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := connector{config: newConfig(addr, user, password)}.Connect(ctx)
	if err != nil {
		return err
	}
	return conn.Close()
}

// connector opens sessions, and runs some statements on each.
type connector struct {
	config *gomysql.Config
	setup  []string
}

func (connector) Driver() driver.Driver { return gomysql.MySQLDriver{} }

func (c connector) Connect(ctx context.Context) (driver.Conn, error) {
	plain, err := gomysql.NewConnector(c.config)
	if err != nil {
		return nil, err
	}
	conn, err := plain.Connect(ctx)
	if err != nil {
		return nil, err
	}
	for _, statement := range c.setup {
		if _, err := conn.(driver.ExecerContext).ExecContext(ctx, statement, nil); err != nil {
			_ = conn.Close() // the first error says more
			return nil, err
		}
	}
	return conn, nil
}

// A session of the harness holds a lock whose name has its id. The server lists no name of a client, and this mark needs no
// bookkeeping when sessions end or the server restarts.
const (
	markOwnSessionSQL = "DO GET_LOCK(CONCAT('outboxtest own ', CONNECTION_ID()), 0)"
	isForeignSQL      = "IS_USED_LOCK(CONCAT('outboxtest own ', id)) IS NULL"
)

// resetAdminSQL makes a session read and write values in the same way, whatever the server's settings are.
const resetAdminSQL = "SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO', foreign_key_checks = 0, lock_wait_timeout = 30"

// ownConnector returns a connector for direct sessions. A session enters its database only after it has its mark.
func (s *Server) ownConnector(setup ...string) connector {
	common := []string{markOwnSessionSQL, "SET NAMES utf8mb4, autocommit = 1, wait_timeout = 2000000"}
	return connector{newConfig(s.addr, s.user, s.password), append(common, setup...)}
}

func (s *Server) openAdminPool() *sql.DB {
	if s.IsManaged() { // an external server may have replicas, which need all statements
		return sql.OpenDB(s.ownConnector(resetAdminSQL, "SET sql_log_bin = 0"))
	}
	return sql.OpenDB(s.ownConnector(resetAdminSQL))
}

// querier is a pool, a session or a transaction.
type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// queryRows is the only place that opens rows. The caller closes them.
func queryRows(ctx context.Context, q querier, query string, args ...any) (*rows, error) {
	result, err := q.QueryContext(ctx, query, args...) //nolint:rowserrcheck // the caller does both through the wrapper
	if err != nil {
		return nil, err
	}
	return &rows{result: result}, nil
}

// forEachRow calls use with each row of a query.
func forEachRow(ctx context.Context, q querier, query string, use func(*rows)) error {
	r, err := queryRows(ctx, q, query)
	if err != nil {
		return err
	}
	defer r.Close()
	for r.Next() {
		use(r)
	}
	return r.Err()
}

// queryTexts returns all rows of a query, with "" for NULL.
func queryTexts(ctx context.Context, q querier, query string) (all [][]string, err error) {
	err = forEachRow(ctx, q, query, func(r *rows) {
		row := make([]string, len(r.raw))
		for i, value := range r.raw {
			row[i] = string(value)
		}
		all = append(all, row)
	})
	return all, err
}

// rows is a [database.Rows].
type rows struct {
	result  *sql.Rows
	columns []*sql.ColumnType
	raw     [][]byte
	scanned []any // each is a *sql.RawBytes
	err     error
}

func (r *rows) Next() bool {
	if r.err != nil || !r.result.Next() {
		return false
	}
	if r.columns == nil {
		r.columns, r.err = r.result.ColumnTypes()
		r.raw, r.scanned = make([][]byte, len(r.columns)), make([]any, len(r.columns))
		for i := range r.raw {
			r.scanned[i] = (*sql.RawBytes)(&r.raw[i])
		}
	}
	r.err = cmp.Or(r.err, r.result.Scan(r.scanned...))
	return r.err == nil
}

func (r *rows) RawValues() [][]byte { return r.raw }

func (r *rows) Values() ([]any, error) {
	values := make([]any, len(r.raw))
	for i, raw := range r.raw {
		if raw != nil {
			values[i] = valueText(r.columns[i].DatabaseTypeName(), raw)
		}
	}
	return values, nil
}

func (r *rows) Err() error { return cmp.Or(r.err, r.result.Err()) }

func (r *rows) Close() { _ = r.result.Close() } // Err has the same error

// valueText spells a value as it appears in an event.
func valueText(typeName string, raw []byte) string {
	var text string
	switch {
	case strings.HasSuffix(typeName, "BINARY") && isUUID(raw):
		return uuid.UUID(raw).String()
	case typeName == "BIT":
		return new(big.Int).SetBytes(raw).String()
	case typeName == "JSON" && raw[0] == '"' && json.Unmarshal(raw, &text) == nil:
		return text
	}
	return string(raw)
}

// isUUID reports whether bytes are a UUID, which is how most programs store one, and not a short text.
func isUUID(raw []byte) bool {
	return len(raw) == 16 && slices.ContainsFunc(bytes.TrimRight(raw, "\x00"), func(b byte) bool { return b < ' ' || b > '~' })
}

// literal returns the value of a column of the current row as SQL.
func (r *rows) literal(i int) string {
	switch typeName := r.columns[i].DatabaseTypeName(); {
	case r.raw[i] == nil:
		return "NULL"
	case isNumberType(typeName): // a text would be compared as a float
		return string(r.raw[i])
	case typeName == "BIT" || !utf8.Valid(r.raw[i]) || typeName == "GEOMETRY":
		return "X'" + hex.EncodeToString(r.raw[i]) + "'"
	}
	return quoteText(string(r.raw[i]))
}

func isNumberType(typeName string) bool {
	return strings.HasSuffix(typeName, "INT") || slices.Contains([]string{"DECIMAL", "FLOAT", "DOUBLE"}, typeName)
}

// quoteText returns a literal for a session with [resetAdminSQL].
func quoteText(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''", "\x00", `\0`).Replace(text) + "'"
}

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
