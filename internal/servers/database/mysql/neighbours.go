package mysql

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// ListNeighbours implements [database.Neighbours].
func (d *Database) ListNeighbours(ctx context.Context) (names []string, _ error) {
	found, err := queryTexts(ctx, d.server.admin, "SHOW DATABASES")
	if err != nil {
		return nil, fmt.Errorf("list the databases: %w", err)
	}
	for _, row := range found {
		names = append(names, row[0])
	}
	return names, nil
}

// CopyAs implements [database.Neighbours].
func (d *Database) CopyAs(ctx context.Context, name string) error {
	content, err := d.server.takeSnapshot(ctx, d.name)
	if err != nil {
		return err
	}
	return d.server.Restore(ctx, name, &database.Dump{Source: content})
}

// WatchNeighbour needs no stream of its own, because the server has one log for all databases.
func (d *Database) WatchNeighbour(ctx context.Context, name string) (database.NeighbourLog, error) {
	if err := d.log.awaitEnd(ctx); err != nil { // what came before belongs to an earlier database of that name
		return nil, err
	}
	n := &Database{name: name, server: d.server, log: d.log}
	return neighbourLog{n}, n.WatchCommits(ctx)
}

type neighbourLog struct{ *Database }

func (l neighbourLog) End(ctx context.Context) ([]database.Commit, error) {
	commits, err := l.Commits(ctx)
	l.log.decoding.Lock()
	defer l.log.decoding.Unlock()
	delete(l.log.decoder.commitsByDatabase, l.name)
	return commits, err
}

// HasObject implements [database.Neighbours].
func (d *Database) HasObject(ctx context.Context, name string) (bool, error) {
	names, err := listObjects(ctx, d.server.admin, d.name, "BASE TABLE", "SYSTEM VERSIONED")
	return slices.Contains(names, name), err
}

// DropObjects creates the database anew, which its sessions outlive.
func (d *Database) DropObjects(ctx context.Context, name string) error {
	if _, err := d.server.admin.ExecContext(ctx, fmt.Sprintf("DROP DATABASE %s; CREATE DATABASE %[1]s", quoteName(name))); err != nil {
		return fmt.Errorf("empty the database %s: %w", name, err)
	}
	return nil
}

// DropNeighbour implements [database.Neighbours].
func (d *Database) DropNeighbour(ctx context.Context, name string) error {
	return d.server.dropDatabase(ctx, name)
}
