package postgres

import (
	"archive/zip"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// create fills the seed's folder, from the cache if that has an intact copy.
func (s *Seed) create(ctx context.Context, c *cluster) error {
	if err := c.makeFolder(s.dir); err != nil {
		return err
	}
	archive := s.archivePath(c.binaries)
	if archive == "" {
		return c.initdb(ctx, s.dir, c.password)
	}
	if c.unpack(archive, s.dir) == nil && c.setPassword(ctx, s.dir) == nil {
		return nil
	}
	if err := errors.Join(ctx.Err(), os.RemoveAll(s.dir), c.makeFolder(s.dir)); err != nil {
		return err
	}
	// The cache gets a password that no server will have.
	if err := c.initdb(ctx, s.dir, rand.Text()); err != nil {
		return err
	}
	_ = pack(s.dir, archive) // without a cache, the next run calls initdb again
	return c.setPassword(ctx, s.dir)
}

// archivePath returns the file in the cache that belongs to the binaries, or "".
func (s *Seed) archivePath(b binaries) string {
	build, err := b.image.Fingerprint(filepath.Join(b.dir, "postgres"))
	if err != nil || s.CacheDir == "" {
		return ""
	}
	key := sha256.Sum256(fmt.Append(nil, build, initdbFlags()))
	return filepath.Join(s.CacheDir, fmt.Sprintf("%s-%x.zip", b.version, key[:6]))
}

// pack writes a zip file, whose checksums reveal a damaged cache.
func pack(dir, archive string) error {
	if err := os.MkdirAll(filepath.Dir(archive), 0o755); err != nil {
		return err
	}
	return atomicfile.WriteFile(archive, func(file io.Writer) error {
		w := zip.NewWriter(file)
		return errors.Join(w.AddFS(os.DirFS(dir)), w.Close())
	})
}

func (c *cluster) unpack(archive, dir string) error {
	r, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	if err := errors.Join(os.CopyFS(dir, r), r.Close()); err != nil {
		return err
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, server.GiveToUser(c.osUser, path))
	})
}

// setPassword gives the cluster's password to a data folder on which no server runs.
func (c *cluster) setPassword(ctx context.Context, data string) error {
	const script = `exec "$0" --single -D "$1" -F -c exit_on_error=on -c shared_buffers=1MB -c dynamic_shared_memory_type=mmap -c password_encryption=md5 postgres <"$2"`
	statement := fmt.Sprintf("ALTER ROLE %s PASSWORD '%s'", server.User, c.password)
	return c.runWithSecret(ctx, data, statement, "sh", "-c", script, filepath.Join(c.binaries.dir, "postgres"), data)
}
