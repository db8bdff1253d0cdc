package mysql

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

func TestTheServerKnowsNamedTimeZones(t *testing.T) {
	db := newDatabase(t, startServer(t, database.Options{}), "CREATE TABLE t (id int)")
	for _, c := range []struct{ utc, zone, want string }{
		{"2030-01-15 12:00:00", "Europe/Berlin", "13:00"},
		{"2030-07-15 12:00:00", "Europe/Berlin", "14:00"},
		{"2030-01-15 12:00:00", "Australia/Sydney", "23:00"},
		{"2030-01-15 12:00:00", "Asia/Kolkata", "17:30"},
		{"2030-01-15 12:00:00", "Europe/Nowhere", "unknown"},
	} {
		query := "SELECT COALESCE(DATE_FORMAT(CONVERT_TZ('" + c.utc + "', 'UTC', '" + c.zone + "'), '%H:%i'), 'unknown')"
		if got := valueOf(t, db, query); got != c.want {
			t.Errorf("%s in %s is %s, want %s", c.utc, c.zone, got, c.want)
		}
	}
}
