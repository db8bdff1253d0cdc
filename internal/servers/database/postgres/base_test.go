package postgres

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

func TestALaterServerBeginsWithTheLoadedDump(t *testing.T) {
	ctx, dir, loadCount := t.Context(), filepath.Join(t.TempDir(), "seed"), 0
	makeTraversable(t, dir)
	seed := NewSeed(dir)
	start := func() *Server {
		o := serverOptions(t)
		o.Seed = seed
		return startServer(t, o)
	}
	load := func(s *Server, dump []byte) error {
		_, err := s.SetTemplateOnBase(ctx, string(dump), func(ctx context.Context, session database.Session) error {
			loadCount++
			return session.ApplySchemaFiles(ctx, []io.Reader{bytes.NewReader(dump)})
		}, func(context.Context, database.Session) error { return nil })
		return err
	}
	wantRow := func(s *Server, dump []byte, wantLoads int) (name string) {
		t.Helper()
		if err := load(s, dump); err != nil {
			t.Fatal(err)
		}
		db, err := s.NewDatabase(ctx)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = db.Drop(context.WithoutCancel(ctx)) }) // the server ends anyway
		if n, err := database.QueryValue(ctx, db, "SELECT n FROM a"); n != "7" || loadCount != wantLoads {
			t.Fatalf("got %v, %v after %d loadings, want 7 after %d", n, err, loadCount, wantLoads)
		}
		return db.Name()
	}
	plain, path := []byte("CREATE TABLE a AS SELECT 7 AS n"), filepath.Join(t.TempDir(), "archive")
	wantRow(start(), plain, 1)
	second := start()
	if err := second.runClient(ctx, wantRow(second, plain, 1), "pg_dump", "--format=custom", "--file", path); err != nil {
		t.Fatal(err)
	}
	archive, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	wantRow(second, archive, 2)
	if err := load(second, archive[:len(archive)/2]); err == nil || !strings.Contains(err.Error(), "cannot read it") {
		t.Errorf("half an archive: %v", err)
	}
}
