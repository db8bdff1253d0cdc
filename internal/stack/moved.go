package stack

import "github.com/outboxtest/outboxtest/internal/stack/postgres"

// These types have moved to package postgres.
type (
	Postgres = postgres.Server
	Database = postgres.Database
)
