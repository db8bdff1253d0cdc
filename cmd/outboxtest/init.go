package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/docs"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/propose"
	"github.com/outboxtest/outboxtest/internal/whole"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// initFlags are the flags of init alone.
type initFlags struct {
	flags
	file, name          string
	force, yes, noTrial bool
	env                 []string
	parts               map[propose.Part]*string
}

// defaultManifest is the file that init writes.
const defaultManifest = "outbox.yaml"

func (a *app) initialize() *cobra.Command {
	f := initFlags{parts: map[propose.Part]*string{}}
	cmd := &cobra.Command{
		Use:   "init [FOLDER]",
		Short: "Write a manifest for a service: look at its folder, ask what it has to say, try it",
		Long: `init looks at the folder of a service in Go, Python, JavaScript or Java, and at its
SQL files, compose files and variables, and proposes a manifest: how an order gets in,
how the tables are made, what publishes, which orders are committed, and how an event
is read. On a terminal it asks for each; Enter takes what is proposed. Elsewhere, and
with --yes, it takes the proposals and what the flags say, and writes nothing when
something can be neither found nor was given.

The manifest's comments say where everything was found. Then it is tried step by
step, as by outboxtest doctor. docs/init.md says what is looked for.`,
		Example: `  outboxtest init
  outboxtest init services/orders --yes
  outboxtest init --yes --order 'POST /orders {"ref":"{{.Order}}"}' --start 'python3 app.py' --relay app`,
		Args: args(cobra.MaximumNArgs(1)),
	}
	f.servers(cmd)
	set := cmd.Flags()
	set.StringVar(&f.file, "file", defaultManifest, "write the manifest to `NAME` in the folder")
	set.StringVar(&f.name, "name", "", "call the target `NAME` (default: the folder's)")
	set.BoolVar(&f.force, "force", false, "write over a manifest that is there already")
	set.BoolVar(&f.yes, "yes", false, "ask nothing, take what is proposed")
	set.BoolVar(&f.noTrial, "no-trial", false, "do not try the manifest")
	set.StringArrayVar(&f.env, "env", nil, "set a variable for the processes: `NAME=VALUE`, templates allowed; may be repeated")
	for _, part := range propose.Parts() {
		f.parts[part] = set.String(string(part), "", flagOf(part).usage)
	}
	cmd.RunE = a.does(func(cmd *cobra.Command, args []string) (properties.Verdict, error) {
		folder := "."
		if len(args) == 1 {
			folder = args[0]
		}
		return a.writeManifest(cmd, folder, f)
	})
	return cmd
}

// partFlag is what the flag of a part takes, and what it may look like on a command line.
type partFlag struct{ usage, example string }

func flagOf(part propose.Part) partFlag {
	kinds := manifest.BrokerKinds()
	return map[propose.Part]partFlag{
		propose.Order: {"how an order gets in, a `TEXT`: a request and its body, or sql and statements, or stdio",
			`'POST /orders {"ref":"{{.Order}}"}'   or 'sql INSERT ...; INSERT ...', or stdio`},
		propose.Start: {"the `COMMAND` that starts the service",
			`'python3 service.py'`},
		propose.Ready: {"`WHEN` the service is up: GET /path, port, or log and a regular expression",
			`'GET /healthz'`},
		propose.Schema: {"`HOW` the tables are made: SQL files, a migration command, by app, or none",
			`schema.sql   or 'npm run migrate', or 'by app', or none`},
		propose.Relay: {"the `COMMAND` that starts what publishes, or app if the service does",
			`'./relay'   or app, if the service itself publishes`},
		propose.Broker: {"the `KIND` of broker that the events go to, if nothing in the folder shows it: " + strings.Join(kinds, ", "),
			strings.Join(kinds, "   or ")},
		propose.Topic: {"the `SUBJECTS` that are published to, of RabbitMQ the exchanges, of Kafka the topics, of SQS the queues, if they stand in the service's text",
			`orders.placed`},
		propose.Committed: {"the `QUERY` for committed orders: the column with the harness's token, and the row's own id",
			`'SELECT ref, id FROM orders'`},
		propose.Pending: {"the `QUERY` for how many events are still to be published",
			`'SELECT count(*) FROM outbox WHERE published_at IS NULL'`},
		propose.EventOrder: {"the `RULE` by which an event names its order, such as body:$.order",
			`'body:$.order'`},
		propose.EventID: {"the `RULE` by which an event carries its id, such as header:Event-Id",
			`header:Event-Id`},
	}[part]
}

func (a *app) writeManifest(cmd *cobra.Command, folder string, f initFlags) (properties.Verdict, error) {
	path, err := f.place(folder)
	if err != nil {
		return "", err
	}
	if _, err := f.options(a, cmd); err != nil {
		return "", err
	}
	say := notes{a.out, color(a.outIsTerminal)}
	p, err := propose.Look(cmd.Context(), manifest.Folder(folder), f.named(folder))
	if err != nil {
		return "", badInput("%w", err)
	}
	if err := f.give(cmd, p); err != nil {
		return "", err
	}
	say.note("looked at", "%s", p.Looked())
	if err := a.answers(cmd, folder, p, f, say); err != nil {
		return "", err
	}
	text, err := p.Write(f.file)
	if err != nil {
		return "", flagged(err)
	}
	if err := a.leaveManifest(path, text, f.force, say); err != nil {
		return "", err
	}
	if f.noTrial {
		say.note("next", "outboxtest doctor %s", path)
		return properties.Pass, nil
	}
	return a.tryManifest(cmd, path, text, f, say)
}

// place is the path of the manifest, which must not be there yet.
func (f *initFlags) place(folder string) (string, error) {
	info, err := os.Stat(folder)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", badInput("there is no folder %s", folder)
	case err != nil:
		return "", badInput("look at the folder: %w", err)
	case !info.IsDir():
		return "", badInput("%s is a file: name the service's folder", folder)
	}
	if f.file != filepath.Base(f.file) || f.file == "." || f.file == ".." {
		return "", badInput("--file %s: give a name without a folder: the manifest's paths start where it lies, which is the service's folder", f.file)
	}
	if ext := filepath.Ext(f.file); ext != ".yaml" && ext != ".yml" {
		return "", badInput("--file %s: let it end with .yaml", f.file)
	}
	path := filepath.Join(folder, f.file)
	info, err = os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return "", badInput("--file %s: %s is a folder; give another name", f.file, path)
	case err == nil && !f.force:
		return "", badInput("%s is there already: give --force to write it anew, or --file with another name", path)
	}
	return path, nil
}

// named is the target's name: the folder's, if none was given.
func (f *initFlags) named(folder string) string {
	if f.name != "" {
		return f.name
	}
	if whole, err := filepath.Abs(folder); err == nil {
		return filepath.Base(whole)
	}
	return folder
}

// give takes what the flags say.
func (f *initFlags) give(cmd *cobra.Command, p *propose.Proposal) error {
	for _, part := range propose.Parts() {
		if !cmd.Flags().Changed(string(part)) {
			continue
		}
		if err := p.Set(part, *f.parts[part]); err != nil {
			return badInput("--%w", err)
		}
	}
	for _, variable := range f.env {
		name, value, ok := strings.Cut(variable, "=")
		if !ok {
			return badInput("--env %s: give NAME=VALUE", variable)
		}
		if err := p.SetEnv(name, value); err != nil {
			return badInput("--env %s: %w", variable, err)
		}
	}
	return nil
}

// flagged tells mistakes of the manifest by the flags that made them.
func flagged(err error) error {
	problems, ok := errors.AsType[targets.Problems](err)
	if !ok {
		return err
	}
	var lines []string
	for _, problem := range problems {
		at := problem.Key
		if part := propose.PartOf(problem.Key); part != "" {
			at = "--" + string(part)
		} else if problem.Key == "name" {
			at = "--name"
		}
		lines = append(lines, "  "+at+": "+problem.Text)
	}
	return badInput("the manifest would not be sound, and nothing was written:\n%s", strings.Join(lines, "\n"))
}

// leaveManifest writes the manifest, and the schema that its first line names.
func (a *app) leaveManifest(path string, text []byte, force bool, say notes) error {
	schema := filepath.Join(filepath.Dir(path), propose.SchemaFile)
	also := ", and " + propose.SchemaFile + " beside it for editors"
	old, err := os.ReadFile(schema)
	switch {
	case err == nil && bytes.Equal(old, docs.ManifestSchema()):
	case err == nil && !force:
		also = "; " + propose.SchemaFile + " is there already, of another version: --force writes it anew"
	default:
		if err := whole.Bytes(schema, docs.ManifestSchema()); err != nil {
			return badInput("write the schema for editors: %w", err)
		}
	}
	if err := whole.Bytes(path, text); err != nil {
		return badInput("write the manifest: %w", err)
	}
	say.note("wrote", "%s", path+also)
	return nil
}

// missing tells what was neither found nor given, with the flags for it.
func missing(folder string, lacks []propose.Lack) error {
	var lines []string
	for _, lack := range lacks {
		lines = append(lines, fmt.Sprintf("  %s\n      --%s %s", lack.Text, lack.Part, flagOf(lack.Part).example))
	}
	return badInput("this was neither found in %s nor given, and nothing was written:\n%s", folder, strings.Join(lines, "\n"))
}
