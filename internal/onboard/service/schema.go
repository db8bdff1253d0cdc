package service

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const noteOnProposedSchema = "The service did not create its tables. This comes from %s."

// UseNextSchema takes the next way to create the tables that the folder suggests, and returns why, or "". Without isolation
// it runs no command that the user has not named, because that command might migrate the user's own database.
func (svc *Service) UseNextSchema() (why string) {
	for len(svc.UntriedSchemas) > 0 && !svc.IsGiven(Schema.Key()) {
		next := svc.UntriedSchemas[0]
		if svc.UntriedSchemas = svc.UntriedSchemas[1:]; len(next.Schema.Run) == 0 || svc.Draft.Manifest.Isolate {
			svc.UseSchema(next)
			svc.Draft.Note(Schema.Key(), noteOnProposedSchema, next.Source)
			return fmt.Sprintf("The service lacks its tables, which %s may create.", DescribeCreator(next))
		}
	}
	return ""
}

// DescribeCreator names the files or the command of a schema.
func DescribeCreator(s hints.Schema) string {
	if files := s.Schema.Files; len(files) > 1 && len(s.Schema.Run) == 0 {
		return fmt.Sprintf("the %d files from %s to %s", len(files), files[0], files[len(files)-1])
	}
	return cmp.Or(strings.Join(s.Schema.Run, " "), strings.Join(s.Schema.Files, " "), strings.TrimSuffix(s.Source, ":1"))
}

// SchemasFor returns the ways in which a consumer's tables may be created. The migration that it waits for comes first, then those
// in a folder that its command names. The app's comes last, because two services may share their migrations.
func (svc *Service) SchemasFor(c manifest.ConsumerProgram) []hints.Schema {
	ofApp := svc.Draft.Manifest.Schema
	ofApp.ByApp = false
	var near, others []hints.Schema
	awaited := svc.ProposedConsumers[c.Key].Migration
	for _, s := range svc.Folder.Schemas {
		switch folder, _, isInFolder := strings.Cut(s.Source, "/"); {
		case slices.Equal(s.Schema.Files, ofApp.Files) && slices.Equal(s.Schema.Run, ofApp.Run) && s.Schema.Dir == ofApp.Dir:
		case awaited != nil && s.Source == awaited.Source:
			near = slices.Insert(near, 0, s)
		case isInFolder && strings.Contains(strings.Join(c.Start, " "), folder):
			near = append(near, s)
		default:
			others = append(others, s)
		}
	}
	if len(ofApp.Files)+len(ofApp.Run) > 0 {
		others = append(others, hints.Schema{Schema: ofApp, Source: "the app's schema"})
	}
	return slices.Concat(near, others)
}

// UseConsumerSchema is for a consumer that has not created its tables.
func (svc *Service) UseConsumerSchema(c manifest.ConsumerProgram, s hints.Schema) {
	svc.ownEnvByRole[c.SchemaKey()], svc.schemaBuildsByConsumer[c.Key] = s.Schema.Env, s.Build
	svc.ChangeConsumer(c.Key, func(c *manifest.Consumer) { c.Database = &manifest.Database{Schema: s.Schema} })
	svc.Draft.Note(draft.Key(c.SchemaKey()), "The consumer did not create its tables. This comes from %s.", s.Source)
}

// PresumeSchema applies SQL files first. With a migration command or a JVM, a wrong guess would cost more than a right one saves.
func (svc *Service) PresumeSchema() {
	isDecided := svc.IsGiven(Schema.Key()) || svc.ProposedSchema.Source != ""
	if isDecided || len(svc.UntriedSchemas) == 0 || isJava(svc.Draft.Manifest.App.Start) {
		return
	}
	if first := svc.UntriedSchemas[0]; len(first.Schema.Run) == 0 && !first.Schema.ByApp {
		svc.UseSchema(first)
		svc.UntriedSchemas, svc.IsSchemaPresumed = svc.UntriedSchemas[1:], true
		svc.Draft.Note(Schema.Key(), noteOnProposedSchema, first.Source)
	}
}

// WatchesSchemaStep reports whether the start that is watched also does what --schema 'by app' asks for.
func (svc *Service) WatchesSchemaStep() bool {
	return svc.IsGiven(Schema.Key()) && svc.Draft.Manifest.Schema.ByApp && !svc.NeedsSchemaStep
}

func (svc *Service) describeSchema(s hints.Schema) string {
	switch {
	case s.Schema.ByApp:
		return "by app"
	case svc.migratesFirst():
		return DescribeCreator(s)
	}
	return DescribeCreator(s) + ", unless the service creates its tables"
}

// migratesFirst is false for the user's own command, which may run the migration by itself.
func (svc *Service) migratesFirst() bool {
	app, isWhole := svc.ProcessOf(manifest.RoleApp)
	return isWhole && app.Migration != nil && !svc.IsGiven(Schema.Key())
}

// ChooseSchema begins again with the ways to create the app's tables.
func (svc *Service) ChooseSchema() {
	if svc.UntriedSchemas = svc.Folder.SchemasOf(svc.App()); svc.IsGiven(Schema.Key()) {
		return
	}
	svc.UseSchema(hints.Schema{})
	if delete(svc.Draft.Notes, Schema.Key()); svc.Draft.Manifest.Isolate && svc.migratesFirst() {
		svc.UseSchema(svc.UntriedSchemas[0])
		svc.UntriedSchemas = svc.UntriedSchemas[1:]
		svc.Draft.Note(Schema.Key(), "%s runs this before the service.", svc.ProposedSchema.Source)
	}
}

// UseSchema puts a way to create the tables into the draft.
func (svc *Service) UseSchema(s hints.Schema) {
	svc.ProposedSchema, svc.IsSchemaPresumed = s, false
	env, known := maps.Clone(s.Schema.Env), svc.EnvOf(string(Schema))
	maps.DeleteFunc(env, func(name, _ string) bool { return known[name].Value != "" }) // the service's own value has worked
	svc.Draft.Manifest.Schema, svc.ownEnvByRole[string(Schema)], svc.leftOutMigrations = s.Schema, env, s.LeftOut
}
