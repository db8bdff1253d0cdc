package login

import (
	"bytes"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func postgresSession() []byte {
	return slices.Concat(sized([]byte("\x00\x03\x00\x00user\x00a\x00\x00")), []byte("Q"), sized([]byte("SELECT 1\x00")),
		[]byte("B"), sized([]byte("DROP DATABASE a")), []byte("P"), sized([]byte("name\x00SELECT 2\x00\x00\x00")))
}

func mysqlSession() []byte {
	return slices.Concat(mysqlPacket{1, []byte("\x03login")}.bytes(), mysqlPacket{0, []byte("\x03\x00\x01SELECT 1")}.bytes(), mysqlPacket{0, []byte("\x02shop")}.bytes())
}

// watch writes the bytes in pieces of one size.
func watch(t *testing.T, dialect databases.Dialect, sent []byte, size int) (seen []string) {
	t.Helper()
	var server bytes.Buffer
	w := WatchStatements(&server, dialect, func(sql string) { seen = append(seen, sql) })
	for piece := range slices.Chunk(sent, size) {
		if _, err := w.Write(piece); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(server.Bytes(), sent) {
		t.Errorf("the server has got %q, want %q", server.Bytes(), sent)
	}
	return seen
}

func TestEachQueryIsSeenHoweverItArrives(t *testing.T) {
	for size := 1; size < 100; size++ {
		if got := watch(t, databases.PostgresDialect, postgresSession(), size); !slices.Equal(got, []string{"SELECT 1", "SELECT 2"}) {
			t.Errorf("PostgreSQL in pieces of %d: %q", size, got)
		}
		if got := watch(t, databases.MySQLDialect, mysqlSession(), size); !slices.Equal(got, []string{"SELECT 1", "USE `shop`"}) {
			t.Errorf("MySQL in pieces of %d: %q", size, got)
		}
	}
}

func FuzzWatchStatements(f *testing.F) {
	f.Add(postgresSession(), uint8(3))
	f.Add(mysqlSession(), uint8(0))
	f.Add(append([]byte("\x16\x03\x01"), postgresSession()...), uint8(9))
	f.Fuzz(func(t *testing.T, sent []byte, size uint8) {
		for _, dialect := range []databases.Dialect{databases.PostgresDialect, databases.MySQLDialect} {
			if whole, pieces := watch(t, dialect, sent, len(sent)+1), watch(t, dialect, sent, int(size)+1); !slices.Equal(whole, pieces) {
				t.Errorf("%s: %q at once, and %q in pieces", dialect, whole, pieces)
			}
		}
	})
}
