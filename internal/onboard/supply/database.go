package supply

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// refusedDatabase returns a refused connection to a database of the other dialect, unless the kind is settled. A service
// that has reached the trial's database may use the other one for something else.
func (sup *Supplier) refusedDatabase(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == "" && a.IsToDatabase() })
	usesDatabase := slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToDatabase })
	if isSettled := sup.hasSeenDatabase || sup.svc.IsGiven(service.DatabaseKindKey); i < 0 || usesDatabase || isSettled {
		return isolate.Attempt{}, false
	}
	return attempts[i], true
}

// changeDatabase takes the kind that a refused connection has asked for.
func (sup *Supplier) changeDatabase(ctx context.Context, a isolate.Attempt) (why string, _ error) {
	sup.hasSeenDatabase = true
	if a.Protocol == isolate.ProtocolPostgres {
		why = fmt.Sprintf("The service spoke to PostgreSQL at %s.", a.Addr())
		return why, sup.svc.SetDatabase(ctx, databases.Postgres, why)
	}
	why = fmt.Sprintf("The service waited for MySQL or MariaDB at %s.", a.Addr())
	return why, sup.svc.UseInstalledMySQL(ctx, why)
}
