package watch

import (
	"cmp"
	"context"
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file gives the first start what most services would otherwise be seen to lack, and takes it back if that was wrong.

// presumed says what the draft has without evidence that the service needs it.
type presumed struct{ schema, addresses bool }

// presumeSchema applies SQL files first. With a migration command or a JVM, a wrong guess would cost more than a right one saves.
func (in *Init) presumeSchema() {
	isDecided := in.isGiven[Schema.Key()] || in.proposedSchema.Source != ""
	if isDecided || len(in.untriedSchemas) == 0 || isJava(in.Draft.Manifest.App.Start) {
		return
	}
	if first := in.untriedSchemas[0]; len(first.Schema.Run) == 0 && !first.Schema.ByApp {
		in.useSchema(first)
		in.untriedSchemas, in.presumed.schema = in.untriedSchemas[1:], true
		in.Draft.Note(Schema.Key(), noteOnProposedSchema, first.Source)
	}
}

// presumeAddresses gives the addresses of .env.example to a command that has no settings. Another process would get them too, in
// place of the address of its own database.
func (in *Init) presumeAddresses() {
	m := in.Draft.Manifest
	hasOthers := manifest.HasOwnConsumer(m) || len(in.otherProcesses()) > 0
	if !m.Isolate || hasOthers || len(in.settingsOf(manifest.RoleApp)) > 0 {
		return
	}
	for _, s := range in.Folder.Example {
		if s.Template != "" && s.Value != "" && in.addVariable(s.Name, fromFile(s, in.addressOf(s))) {
			in.presumed.addresses = true
		}
	}
}

// watchesSchemaStep reports whether the start that is watched also does what --schema 'by app' asks for.
func (in *Init) watchesSchemaStep() bool {
	return in.isGiven[Schema.Key()] && in.Draft.Manifest.Schema.ByApp && !in.needsSchemaStep
}

// revise is [Init.adapt], and may also take back what was presumed.
func (in *Init) revise(ctx context.Context, f *Findings) (why string, err error) {
	if why := cmp.Or(in.settleDotenv(f), in.withdrawSchema(f), in.distrustSkippedWait(f)); why != "" {
		return why, nil
	}
	if in.watchesSchemaStep() && f.Failure != nil && f.hasMissedTable {
		in.needsSchemaStep = true
		return "The service may use a table before it has created it, so it gets a start for its schema alone.", nil
	}
	if why, err = in.adapt(ctx, f); why != "" || err != nil {
		return why, err
	}
	if f.failsOnEvents(f.FailedProgram) {
		in.suggestRealAnswer(f)
	}
	if why := in.withdrawAddresses(f); why != "" || in.isFork && f.Failure != nil { // a process that is only tried may fail
		return why, nil
	}
	return in.leaveDotenv(f), nil
}

// withdrawSchema also acts after a start that has worked. The files may be older than the tables that the service would create, and
// lack a constraint on which a verdict depends.
func (in *Init) withdrawSchema(f *Findings) (why string) {
	hasFailed := f.Failure != nil && (f.LacksTables || f.Failure.Step == diagnosis.Schema)
	if !in.presumed.schema || !hasFailed && !f.mayManageTables {
		return ""
	}
	in.chooseSchema()
	return "The service may create its own tables, so it gets an empty database."
}

// withdrawAddresses is the last thing to try for a service that does not start.
func (in *Init) withdrawAddresses(f *Findings) (why string) {
	if !in.presumed.addresses || f.Failure == nil || f.LacksTables {
		return ""
	}
	isUnconnected := f.Failure.Step == diagnosis.Order && !f.HasReachedDatabase
	if !isUnconnected && !slices.Contains([]string{diagnosis.App, diagnosis.Relay}, f.Failure.Step) {
		return ""
	}
	clear(in.foundEnv)
	in.presumed.addresses, in.usesExample = false, false
	return "The service may work without the variables of the example."
}

// tableManagementPattern matches the label of a statement that defines a table, or asks whether one exists. A block of code may hide one.
var tableManagementPattern = regexp.MustCompile(`^(create|alter|drop|do|describe|select (pg_class|pg_tables|tables|columns|to_regclass|information_schema))\b`)

func mayManageTables(l label.Label) bool {
	return slices.ContainsFunc(l.Statements(), func(s label.Label) bool { return tableManagementPattern.MatchString(string(s)) })
}

func (w *watcher) isPresumedSchemaInDoubt() bool {
	return w.IsSchemaPresumed && w.traffic.mayManageTables.Load()
}
