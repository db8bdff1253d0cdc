package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// The dump empties the search path, which the next file and the built-in consumer's tables need.
func TestSchemaFilesAsPeopleSaveThem(t *testing.T) {
	s, target := borrowSession(t), cloneTarget(reference(t))
	const dump = "\\restrict key\nCREATE DATABASE shop;\n\\connect shop\nSELECT pg_catalog.set_config('search_path', '', false);\n" +
		"CREATE TABLE public.products (name text);\nALTER TABLE public.products OWNER TO shop;\n\\unrestrict key\n"
	const migration = "-- +goose Up\nSELECT 1;\nCREATE INDEX CONCURRENTLY ON orders (customer);\n-- +goose Down\nDROP TABLE orders;\n"
	target.SchemaSQL, target.Consumer = slices.Concat([]string{dump}, target.SchemaSQL, []string{migration}), nil
	delete(target.Go, targets.RoleConsumer)
	wantPass(t, s, target, oneOrder)

	target.SchemaSQL = []string{"\\c shop\nVACUUM;\nCREATE TABEL a ();"}
	_, err := newRun(t, s, target.WithDefaults())
	wantTargetError(t, err, "3:8) cannot be applied: syntax error")
}
