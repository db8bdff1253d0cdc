package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/docs"
	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/cli/dialogue"
	"github.com/outboxtest/outboxtest/internal/cli/exit"
	"github.com/outboxtest/outboxtest/internal/cli/output"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/propose"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/whole"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// initCommand implements the subcommand "outboxtest init".
type initCommand struct {
	app                                                       *cliApp
	linePrinter                                               labeledLinePrinter
	serverFlags                                               serverFlags
	manifestFileName, targetName                              string
	overwriteManifest, acceptAllProposals, skipTryingManifest bool
	envAssignments                                            []string
	flagValueByManifestPart                                   map[propose.Part]*string
}

func newInitCommand(a *cliApp) *cobra.Command {
	c := &initCommand{app: a, linePrinter: labeledLinePrinter{a.stdout}, flagValueByManifestPart: map[propose.Part]*string{}}
	cmd := &cobra.Command{
		Use:   "init [FOLDER]",
		Short: "Write a manifest for a service, and try it",
		Long: `init reads the folder of a service in Go, Python, JavaScript or Java, including its
SQL files, compose files and environment variables. Then it proposes a manifest: how
an order is placed, how the tables are created, what publishes the events, which
orders are committed, and how an event is read.

On a terminal, init asks about each part, and Enter accepts the proposal. Without a
terminal, or with --yes, it uses the proposals and the flags. If a part is neither
found nor given by a flag, init writes nothing.

Comments in the manifest say where each value was found. Last, init tries the manifest
step by step, as outboxtest doctor does. docs/init.md lists what init looks for.`,
		Example: `  outboxtest init
  outboxtest init services/orders --yes
  outboxtest init --yes --order 'POST /orders {"ref":"{{.Order}}"}' --start 'python3 app.py' --relay app`,
		Args: withUsageInArgsError(cobra.MaximumNArgs(1)),
		RunE: a.withVerdictRecording(c.run),
	}
	c.serverFlags.addToCommand(cmd)
	set := cmd.Flags()
	set.StringVar(&c.manifestFileName, "file", "outbox.yaml", "write the manifest to the file `NAME` in the folder")
	set.StringVar(&c.targetName, "name", "", "call the target `NAME` (default: the name of the folder)")
	set.BoolVar(&c.overwriteManifest, "force", false, "overwrite an existing manifest")
	set.BoolVar(&c.acceptAllProposals, "yes", false, "accept all proposals without asking")
	set.BoolVar(&c.skipTryingManifest, "no-trial", false, "do not try the manifest")
	set.StringArrayVar(&c.envAssignments, "env", nil, "set the variable `NAME=VALUE` for the processes; VALUE may contain templates, and the flag may be repeated")
	for _, part := range propose.Parts() {
		c.flagValueByManifestPart[part] = set.String(string(part), "", flagHelpForManifestPart(part).usage)
	}
	return cmd
}

// manifestPartFlagHelp describes the flag for one part of the manifest, and gives an example value.
type manifestPartFlagHelp struct{ usage, example string }

func flagHelpForManifestPart(part propose.Part) manifestPartFlagHelp {
	kinds := brokers.Kinds()
	return map[propose.Part]manifestPartFlagHelp{
		propose.Order: {"how to place an order, as `TEXT`: an HTTP request with its body, or sql followed by statements, or stdio",
			`'POST /orders {"ref":"{{.Order}}"}'   or 'sql INSERT ...; INSERT ...', or stdio`},
		propose.Start: {"the `COMMAND` that starts the service",
			`'python3 service.py'`},
		propose.Ready: {"`WHEN` the service is ready: GET /path, port, or log followed by a regular expression",
			`'GET /healthz'`},
		propose.Schema: {"`HOW` the tables are created: SQL files, a migration command, by app, or none",
			`schema.sql   or 'npm run migrate', or 'by app', or none`},
		propose.Relay: {"the `COMMAND` that starts the relay, or app if the service publishes the events itself",
			`'./relay'   or app, if the service itself publishes`},
		propose.Broker: {"the `KIND` of broker that the events go to, if nothing in the folder shows it: " + strings.Join(kinds, ", "),
			strings.Join(kinds, "   or ")},
		propose.Topic: {"the `NAMES` of the NATS subjects, RabbitMQ exchanges, Kafka topics or SQS queues, if they are hard-coded in the service",
			`orders.placed`},
		propose.Committed: {"the `QUERY` for committed orders: it selects the column with the order's name, and the row's own id",
			`'SELECT ref, id FROM orders'`},
		propose.Pending: {"the `QUERY` that counts the events that are not published yet",
			`'SELECT count(*) FROM outbox WHERE published_at IS NULL'`},
		propose.EventOrder: {"the `RULE` that finds the order in an event, such as body:$.order",
			`'body:$.order'`},
		propose.EventID: {"the `RULE` that finds the id of an event, such as header:Event-Id",
			`header:Event-Id`},
	}[part]
}

func (c *initCommand) run(cmd *cobra.Command, args []string) (properties.Verdict, error) {
	folder := "."
	if len(args) == 1 {
		folder = args[0]
	}
	path, err := c.manifestPath(folder)
	if err != nil {
		return "", err
	}
	if _, err := c.serverFlags.harnessOptions(c.app, cmd); err != nil {
		return "", err
	}
	p, err := propose.Look(cmd.Context(), manifest.Folder(folder), cmp.Or(c.targetName, folderName(folder)))
	if err != nil {
		return "", exit.BadInput("%v", err)
	}
	if err := c.overrideProposalWithFlags(cmd, p); err != nil {
		return "", err
	}
	c.linePrinter.printLabeledLine("looked at", "%s", p.Looked())
	if err := c.askForOrCheckManifestParts(cmd, folder, p); err != nil {
		return "", err
	}
	text, err := p.Write(c.manifestFileName)
	if err != nil {
		return "", addFlagNamesToManifestErrors(err)
	}
	if err := c.saveManifest(path, text); err != nil {
		return "", err
	}
	if c.skipTryingManifest {
		c.linePrinter.printLabeledLine("next", "outboxtest doctor %s", path)
		return properties.Pass, nil
	}
	return c.runDoctorOnManifest(cmd, path, text)
}

// manifestPath returns the path where init will write the manifest. It returns an error if that file exists and
// --force is not set.
func (c *initCommand) manifestPath(folder string) (string, error) {
	info, err := os.Stat(folder)
	switch ext := filepath.Ext(c.manifestFileName); {
	case errors.Is(err, fs.ErrNotExist):
		return "", exit.BadInput("there is no folder %s", folder)
	case err != nil:
		return "", exit.BadInput("read the folder: %v", err)
	case !info.IsDir():
		return "", exit.BadInput("%s is a file: name the service's folder", folder)
	case c.manifestFileName != filepath.Base(c.manifestFileName) || c.manifestFileName == "." || c.manifestFileName == "..":
		return "", exit.BadInput("--file %s: give a name without a folder: the manifest must be in the service's folder, because its paths are relative", c.manifestFileName)
	case ext != ".yaml" && ext != ".yml":
		return "", exit.BadInput("--file %s: the name must end with .yaml", c.manifestFileName)
	}
	path := filepath.Join(folder, c.manifestFileName)
	info, err = os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return "", exit.BadInput("--file %s: %s is a folder; give another name", c.manifestFileName, path)
	case err == nil && !c.overwriteManifest:
		return "", exit.BadInput("%s already exists: give --force to overwrite it, or --file with another name", path)
	}
	return path, nil
}

func folderName(folder string) string {
	if absolute, err := filepath.Abs(folder); err == nil {
		return filepath.Base(absolute)
	}
	return folder
}

// overrideProposalWithFlags replaces values in the proposed manifest with the values that the user gave in flags.
func (c *initCommand) overrideProposalWithFlags(cmd *cobra.Command, p *propose.Proposal) error {
	for _, part := range propose.Parts() {
		if !cmd.Flags().Changed(string(part)) {
			continue
		}
		if err := p.Set(part, *c.flagValueByManifestPart[part]); err != nil {
			return exit.BadInput("--%v", err)
		}
	}
	for _, variable := range c.envAssignments {
		name, value, ok := strings.Cut(variable, "=")
		if !ok {
			return exit.BadInput("--env %s: give NAME=VALUE", variable)
		}
		if err := p.SetEnv(name, value); err != nil {
			return exit.BadInput("--env %s: %v", variable, err)
		}
	}
	return nil
}

// askForOrCheckManifestParts asks the user about each part of the proposed manifest. Without a terminal, or with --yes, it
// only checks that no part is missing and prints the proposed values.
func (c *initCommand) askForOrCheckManifestParts(cmd *cobra.Command, folder string, p *propose.Proposal) error {
	unsupported, supported := strings.Join(p.OtherBrokers(), ", "), propose.Brokers("and")
	if unsupported != "" {
		c.linePrinter.printLabeledLine("broker", "%s: init does not know its clients, only those of %s", unsupported, supported)
	}
	setByFlag := func(part propose.Part) bool { return cmd.Flags().Changed(string(part)) }
	if c.app.isInteractive && !c.acceptAllProposals {
		return dialogue.Ask(cmd.Context(), c.app.stdin, c.app.stderr, p, setByFlag)
	}
	if unsupported != "" && !setByFlag(propose.Relay) {
		return exit.BadInput("nothing was written: the service publishes to %s, and init knows only the clients of %s; if the service also publishes to one of those, name its relay: --relay %s",
			unsupported, supported, flagHelpForManifestPart(propose.Relay).example)
	}
	var missing []string
	for _, lack := range p.Missing() {
		missing = append(missing, fmt.Sprintf("  %s\n      --%s %s", lack.Text, lack.Part, flagHelpForManifestPart(lack.Part).example))
	}
	if len(missing) > 0 {
		return exit.BadInput("nothing was written, because these parts were neither found in %s nor given by a flag:\n%s", folder, strings.Join(missing, "\n"))
	}
	for _, part := range propose.Parts() {
		// Print the topic even if none was found, as a warning: the service may publish to a topic that the
		// harness does not read.
		if value := p.Value(part); value != "" || part == propose.Topic && !p.Seen(part) {
			c.linePrinter.printLabeledLine(string(part), "%s", cmp.Or(value, "-"))
			for _, line := range p.Why(part) {
				output.PrintLines(c.app.stdout, report.Wrap("              ", line))
			}
		}
	}
	return nil
}

// addFlagNamesToManifestErrors rewrites a manifest's validation errors, so that each error names the flag that caused
// it.
func addFlagNamesToManifestErrors(err error) error {
	problems, ok := errors.AsType[targets.Problems](err)
	if !ok {
		return err
	}
	var lines []string
	for _, problem := range problems {
		source := problem.Key
		if part := propose.PartOf(problem.Key); part != "" {
			source = "--" + string(part)
		} else if problem.Key == "name" {
			source = "--name"
		}
		lines = append(lines, "  "+source+": "+problem.Text)
	}
	return exit.BadInput("the manifest would not be valid, so nothing was written:\n%s", strings.Join(lines, "\n"))
}

// saveManifest writes the manifest, and the JSON schema that the manifest's first line refers to.
func (c *initCommand) saveManifest(path string, text []byte) error {
	schemaPath := filepath.Join(filepath.Dir(path), propose.SchemaFile)
	schemaNote := ", and " + propose.SchemaFile + " beside it for editors"
	old, err := os.ReadFile(schemaPath)
	switch {
	case err == nil && bytes.Equal(old, docs.ManifestSchema()):
	case err == nil && !c.overwriteManifest:
		schemaNote = "; " + propose.SchemaFile + " exists in another version: --force overwrites it"
	default:
		if err := whole.WriteBytes(schemaPath, docs.ManifestSchema()); err != nil {
			return exit.BadInput("write the schema for editors: %v", err)
		}
	}
	if err := whole.WriteBytes(path, text); err != nil {
		return exit.BadInput("write the manifest: %v", err)
	}
	c.linePrinter.printLabeledLine("wrote", "%s", path+schemaNote)
	return nil
}
