package main

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestDoctorNamesOnlyTheSystemSettingsThatARunLacks(t *testing.T) {
	target := targets.Target{SchemaSQL: []string{"ALTER SYSTEM SET wal_level = logical; ALTER SYSTEM SET jit = off", "ALTER SYSTEM SET timezone = 'CET'"}}
	target.Postgres.Settings = map[string]string{"TimeZone": "CET"}
	if got := unappliedSystemSettings(target); !slices.Equal(got, []string{"jit"}) {
		t.Errorf("got %q, want only jit", got)
	}
}
