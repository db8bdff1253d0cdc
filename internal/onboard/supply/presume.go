package supply

import (
	"cmp"
	"context"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

// This file takes back what the first start has got only because most services need it.

// Revise is [Supplier.adapt], and may also take back what was presumed.
func (sup *Supplier) Revise(ctx context.Context, f *watch.Findings) (why string, err error) {
	if why := cmp.Or(sup.SettleDotenv(f), sup.withdrawSchema(f)); why != "" {
		return why, nil
	}
	if sup.svc.WatchesSchemaStep() && f.Failure != nil && f.HasMissedTable {
		sup.svc.NeedsSchemaStep = true
		return "The service may use a table before it has created it, so it gets a start for its schema alone.", nil
	}
	if why, err = sup.adapt(ctx, f); why != "" || err != nil {
		return why, err
	}
	return sup.svc.LeaveDotenv(f.DotenvReaders, f.Failure != nil), nil
}

// withdrawSchema also acts after a start that has worked. The files may be older than the tables that the service would create, and
// lack a constraint on which a verdict depends.
func (sup *Supplier) withdrawSchema(f *watch.Findings) (why string) {
	hasFailed := f.Failure != nil && (f.LacksTables || f.Failure.Step == diagnosis.Schema)
	if !sup.svc.IsSchemaPresumed || !hasFailed && !f.MayManageTables {
		return ""
	}
	sup.svc.ChooseSchema()
	return "The service may create its own tables, so it gets an empty database."
}

// SettleDotenv decides whether .env stays with the programs that read it. It returns why the service is started again, or "".
func (sup *Supplier) SettleDotenv(f *watch.Findings) (why string) {
	switch {
	case f.WasStopped:
	case f.Failure == nil:
		sup.svc.ConfirmDotenv()
	default:
		return sup.svc.ExportDotenvAgain(f.FailedProgram)
	}
	return ""
}
