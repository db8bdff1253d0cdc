package redisbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// bookmarkKey is written to find the current end of the replication stream.
const bookmarkKey = "outboxtest:bookmark"

// replica reads the server's replication stream. It has only the commands that took effect, and shows a script as the
// transaction of its writes.
type replica struct {
	conn     redis.Conn
	database int
}

// follow connects as a replica. It then gives the server back its usual rate of ticks.
func follow(ctx context.Context, addr string, control redis.Conn) (*replica, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	if err = skipSnapshot(socket); err == nil {
		_, err = control.Do("CONFIG", "SET", "hz", 10)
	}
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return &replica{conn: redis.NewConn(socket, callTimeout, callTimeout)}, nil
}

// skipSnapshot asks for the stream, and reads no byte beyond the copy of the data that comes first.
func skipSnapshot(socket net.Conn) error {
	if err := socket.SetDeadline(time.Now().Add(callTimeout)); err != nil {
		return err
	}
	if _, err := io.WriteString(socket, "SYNC\r\n"); err != nil {
		return err
	}
	header := ""
	for next := make([]byte, 1); !strings.HasSuffix(header, "\r\n"); header += string(next) {
		if _, err := io.ReadFull(socket, next); err != nil {
			return err
		}
	}
	size, err := strconv.ParseInt(strings.Trim(header, "$\r\n"), 10, 64)
	if err != nil {
		return fmt.Errorf("the server answers SYNC with %q", header)
	}
	_, err = io.CopyN(io.Discard, socket, size)
	return err
}

// readToEnd calls record for each transaction or single write in the target's databases. If the server is dead, it reads
// what has arrived, and returns an error.
func (r *replica) readToEnd(control redis.Conn, record func(database int, commands []rediswire.Command)) error {
	_, bookmarkErr := control.Do("INCR", bookmarkKey)
	if _, isRefused := errors.AsType[redis.Error](bookmarkErr); isRefused {
		return bookmarkErr
	}
	var batch []rediswire.Command
	for isInTransaction := false; ; {
		words, err := redis.Strings(r.conn.Receive())
		if err != nil {
			return fmt.Errorf("read the replication stream: %w", cmp.Or(bookmarkErr, err))
		}
		command := rediswire.Command(words)
		switch name := command.Name(); {
		case name == "multi" || name == "exec":
			isInTransaction = name == "multi"
		case name == "select":
			record(r.database, batch)
			batch = nil
			r.database, _ = strconv.Atoi(command.Arg(1))
		case r.database < rehearsalDatabase:
			batch = append(batch, command)
		case command.Arg(1) == bookmarkKey:
			return bookmarkErr
		}
		if !isInTransaction {
			record(r.database, batch)
			batch = nil
		}
	}
}
