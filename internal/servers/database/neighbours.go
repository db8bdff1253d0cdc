package database

import "context"

// Neighbours are the databases that a test command has beside the trial's, under names of its own. The server must be managed.
type Neighbours interface {
	// ListNeighbours returns the names of all databases of the server.
	ListNeighbours(ctx context.Context) ([]string, error)
	// CopyAs gives a neighbour the tables that the trial's database has. It replaces any database of that name.
	CopyAs(ctx context.Context, name string) error
	// WatchNeighbour begins the commit log of a neighbour. It keeps no session open, because that would block CREATE DATABASE.
	WatchNeighbour(ctx context.Context, name string) (NeighbourLog, error)
	// HasObject reports whether the trial's database has a table, a type or a schema of that name.
	HasObject(ctx context.Context, name string) (bool, error)
	// DropObjects leaves a database as if it had just been created, while its sessions go on. It may be the trial's own.
	DropObjects(ctx context.Context, name string) error
	// DropNeighbour does nothing if there is no such database.
	DropNeighbour(ctx context.Context, name string) error
}

// NeighbourLog is the result of [Neighbours.WatchNeighbour].
type NeighbourLog interface {
	// End returns all commits, and frees what the server has kept for the log.
	End(ctx context.Context) ([]Commit, error)
	// Commits returns all commits so far.
	Commits(ctx context.Context) ([]Commit, error)
}
