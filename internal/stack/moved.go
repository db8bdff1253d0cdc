package stack

import "github.com/outboxtest/outboxtest/internal/stack/postgres"

// These types have moved to package postgres.
type (
	Postgres = postgres.Server
	Backend  = postgres.Backend
	Conn     = postgres.Conn
	Database = postgres.Database
	Gate     = postgres.Gate
	Holder   = postgres.Holder
	Seed     = postgres.Seed
	Slot     = postgres.Slot
	Commit   = postgres.Commit
	Change   = postgres.Change
)

// NewSeed has moved to package postgres.
func NewSeed(dir string) *Seed { return postgres.NewSeed(dir) }
