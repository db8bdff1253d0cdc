package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/dialogue"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/record"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// usualManifestName is the file that init writes by default.
const usualManifestName = "outbox.yaml"

// initCommand implements the subcommand "outboxtest init".
type initCommand struct {
	app                                          *cliApp
	linePrinter                                  labeledLinePrinter
	serverFlags                                  serverFlags
	manifestFileName, targetName                 string
	overwriteManifest, acceptAllProposals        bool
	startsNothing, skipsQuickRun, skipsIsolation bool
	updatesManifest, offersTLS                   bool
	envAssignments                               []string
	textsByPart                                  map[service.Part]*[]string

	images imageChoice
	former *formerManifest // nil unless --force meets a complete manifest

	records       bool
	recordOptions record.Options
	recorder      *record.Recorder
	recorded      record.Result

	// givenWords are the arguments so far, for the command that is to be tried next.
	givenWords []string
	// awaitsAcceptance means that only --yes is missing, so that the flags for the missing keys would be wrong advice.
	awaitsAcceptance bool
	printedOnce      []string
	service          *service.Service
	attempts         *attemptPrinter
	terminal         *dialogue.Terminal // nil if nobody can answer questions
}

func newInitCommand(a *cliApp) *cobra.Command {
	c := &initCommand{app: a, linePrinter: labeledLinePrinter{a.stdout}, textsByPart: map[service.Part]*[]string{}}
	cmd := &cobra.Command{
		Use:   "init [FOLDER]",
		Short: "Watch a service, write its manifest, and test it",
		Long: `In the folder of a built service, init proposes its processes, settings and schema
from the files there, and takes its requests from OpenAPI or an .http file.
With --record, it takes the requests that you or your tests send instead, and with
--request those that you type. It starts the service against its own database and
broker. Each kind of request that leads to an event, a call or a mail becomes a
route, and is tested as it was sent.

It writes what it saw into a manifest, marks what it could not see, and then does
what outboxtest run --quick does. On Linux the service runs in a network of its own,
so it keeps its usual addresses and can reach no other host.

On a terminal, init asks for what it lacks. The other flags replace what it would
see. docs/guides/init.md has the details.`,
		Example: `  outboxtest init --record -- npm run e2e
  outboxtest init --record
  outboxtest init
  outboxtest init --start ./service --request "curl localhost:8080/orders -d '{\"sku\":\"a\"}'"
  outboxtest init --start ./service --request 'curl localhost:8080/orders -d sku=a' \
    --request 'curl -X DELETE localhost:8080/orders/$ID'
  outboxtest init --start ./service --requests checkout.har
  outboxtest init services/orders --start 'node dist/main.js' --relay 'node dist/relay.js' \
    --setup "curl localhost:3000/login -d '{\"name\":\"ann\"}'" \
    --request "curl localhost:3000/orders -H 'Authorization: Bearer \$TOKEN' -d '{\"sku\":\"a\"}'"`,
		Args: withUsageInArgsError(checkInitArgs),
		RunE: a.withVerdictRecording(c.runUntilSettled),
	}
	c.serverFlags.addToCommand(cmd)
	set := cmd.Flags()
	set.StringVar(&c.manifestFileName, "file", usualManifestName, "write the manifest to the file `NAME` in the folder")
	set.StringVar(&c.targetName, "name", "", "call the target `NAME` (default: the name of the folder)")
	set.BoolVar(&c.overwriteManifest, "force", false, "overwrite an existing manifest, unless it is complete and this attempt has failed; with --update, also remove the routes and outputs that are gone")
	set.BoolVar(&c.updatesManifest, "update", false, "write the routes, events and effects that the service has now into the existing manifest, and keep its other lines")
	set.BoolVar(&c.acceptAllProposals, "yes", false, "ask nothing, and accept what init proposes")
	set.BoolVar(&c.records, "record", false, "offer the service at its usual port, and take the requests that you send until Enter, or those of a command after --")
	set.IntVar(&c.recordOptions.Port, "record-port", 0, "with --record, offer the service at `PORT` instead")
	set.BoolVar(&c.startsNothing, "no-trial", false, "start nothing, and write only what the flags say")
	set.BoolVar(&c.skipsQuickRun, "no-quick", false, "stop when the manifest is written")
	set.BoolVar(&c.skipsIsolation, "no-isolate", false, "give the service its addresses by variables, so that the manifest also works on macOS")
	set.BoolVar(&c.images.isForced, imagesFlag, false, "run the service from the images of its compose file, or with --images=false never (default: if this machine lacks what the service needs)")
	set.BoolVar(&c.offersTLS, "tls", false, "offer TLS from the first start, and not only once the service is seen to need it")
	set.StringArrayVar(&c.envAssignments, "env", nil, "set the variable `NAME=VALUE` for the processes, or ROLE:NAME=VALUE for one of app, relay, schema and consumer; VALUE may contain templates, and the flag may be repeated")
	for _, part := range initParts() {
		c.textsByPart[part.Part] = set.StringArray(string(part.Part), nil, part.usage)
	}
	return cmd
}

var notInNamePattern = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

func (c *initCommand) run(cmd *cobra.Command, _ []string) (verdict properties.Verdict, err error) {
	var args []string
	args, c.recordOptions.Command = splitInitArgs(cmd)
	if err := c.checkRecordFlags(cmd); err != nil {
		return "", err
	}
	ctx, folder := cmd.Context(), cmp.Or(cmp.Or(args...), ".")
	if c.updatesManifest {
		return properties.Pass, c.update(cmd, filepath.Join(folder, c.manifestFileName))
	}
	path, err := c.manifestPath(folder)
	if err != nil {
		return "", err
	}
	o, err := c.serverFlags.harnessOptions(c.app, cmd)
	if err != nil {
		return "", err
	}
	c.givenWords = wordsOf(cmd)
	name := cmp.Or(c.targetName, strings.Trim(notInNamePattern.ReplaceAllString(folderName(folder), "-"), "-._"), "service")
	if c.service, err = service.New(ctx, folder, name); err != nil {
		return "", exit.BadInput("%v", err)
	}
	c.recorded = record.Result{}
	c.attempts = &attemptPrinter{printLine: func(label, text string) { c.linePrinter.printLabeledLine(label, "%s", text) }}
	c.attempts.isVerbose = c.serverFlags.verbose || c.records // a user who sends requests has to know of each restart
	c.service.Ask, c.service.Tell = c.askAfterStart, c.attempts.tell
	c.maskSecretsFromNowOn()
	if c.offersTLS {
		c.service.OfferTLS("You have given --tls.")
	}
	if c.app.isInteractive && !c.acceptAllProposals {
		c.terminal = dialogue.NewTerminal(c.app.stdin, c.app.stderr)
	}
	if err := c.setPartsFromFlags(cmd); err != nil {
		return "", err
	}
	if err := c.chooseImages(ctx, o); err != nil {
		return "", err
	}
	canStart, err := c.propose(ctx)
	if err != nil {
		return "", err
	}
	if err := c.service.ChooseDatabase(ctx, databaseKindOfFlags(o), o.DatabaseBin); err != nil {
		return "", exit.BadInput("%v", err)
	}
	if canStart {
		if _, err := c.service.Target(); err != nil {
			return "", addFlagNamesToManifestErrors(err)
		}
	}
	if c.startsNothing || !canStart {
		return c.writeUnseenManifest(path)
	}
	return c.startServersAndWatch(ctx, o, path)
}

func (c *initCommand) startServersAndWatch(ctx context.Context, o harness.Options, path string) (verdict properties.Verdict, err error) {
	if err := c.openRecorder(); err != nil {
		return "", err
	}
	defer c.recorder.Close()
	likely := targets.Target{Manifest: c.service.Draft.Manifest}
	likely.Broker.Kind = cmp.Or(likely.Broker.Kind, string(c.service.Folder.Broker))
	err = c.app.withHarnessSession(ctx, o.For(likely), func(s *harness.Session) (err error) {
		session.Of(session.Handle(*s)).WarnsOfRealClock = true
		verdict, err = c.watchAndTest(ctx, s, o, path)
		return err
	})
	return verdict, err
}

// askAfterStart first shows what has led to the question.
func (c *initCommand) askAfterStart(ctx context.Context, part service.Part) error {
	if c.terminal != nil {
		c.attempts.printAttempts()
	}
	return c.ask(ctx, part)
}

// printStarts says what the service has needed, or else why it does not work. It takes the error of the recorder.
func (c *initCommand) printStarts(err error) {
	switch {
	case err != nil:
		c.attempts.printAttempts()
	case c.recorded.Found.Failure != nil:
		c.attempts.end(c.recorded.Found.Failure.What)
		c.attempts.printAttempts()
	default:
		c.attempts.end("")
		for _, line := range c.recorded.Supplied {
			c.attempts.tell(line.Label, line.Text)
		}
	}
}

// watchAndTest watches the service and writes the manifest, however far it got. It then runs the quick plan.
func (c *initCommand) watchAndTest(ctx context.Context, s *harness.Session, o harness.Options, path string) (properties.Verdict, error) {
	found, err := c.watchService(ctx, session.Of(session.Handle(*s)), path)
	if err != nil && (c.records || c.images.startsOver) { // there is nothing to keep
		return "", addFlagNamesToManifestErrors(err)
	}
	target, writeErr := c.writeManifest(path)
	if err != nil {
		return "", addFlagNamesToManifestErrors(err)
	}
	if found.Failure != nil && found.LogsDir != "" {
		c.keepLogs(found.LogsDir, filepath.Join(o.Out, "init.logs"))
	}
	if f := found.Failure; f != nil && writeErr != nil {
		for _, line := range f.Evidence {
			fmt.Fprintln(c.app.stdout, "  "+line)
		}
		c.printNextAttempt(found)
		advice := "Complete " + path + " by hand, or run"
		if errors.As(writeErr, new(keptError)) {
			advice = path + " is unchanged. Run"
		}
		return "", exit.BadInput("%s; %s\n  %s init with --force once that is solved.%s", f.What, cmp.Or(f.Fix, "look for the reason in its log above"), advice, flagsForFailure(f)+flagsForRefusedCall(found.Attempts))
	}
	if writeErr != nil {
		return properties.Pass, writeErr
	}
	if c.skipsQuickRun {
		c.linePrinter.printLineToPaste("next", c.serverFlags.nextCommand("run", path, "--quick"))
		return properties.Pass, nil
	}
	// The proof of each further violation may take minutes. Whoever has typed the requests waits for the first answer.
	o.Quick, o.StopAtFirst = true, len(*c.textsByPart[service.Request])+len(*c.textsByPart[service.Order]) > 0
	words := []string{"run", path, "--quick"}
	if o.StopAtFirst {
		words = append(words, "--stop-at-first")
	}
	c.linePrinter.printLineToPaste("test", c.serverFlags.nextCommand(words...))
	if next := &session.Of(session.Handle(*s)).Next; !next.KeepsJobs {
		next.SchemaByApp = found.SchemaByApp
	}
	run := runCommand{app: c.app}
	verdict, err := run.runAndReport(ctx, target, o, func(use func(*harness.Session) error) error {
		defer c.app.progressMeter.ClearStatusLine()
		return use(s)
	})
	if err == nil {
		when := "for every pull request: "
		if verdict != properties.Pass {
			when = "after your fix, and " + when
		}
		c.linePrinter.printLineToPaste("next", when+c.serverFlags.nextCommand("run", path, "--quick"))
		c.linePrinter.printLineToPaste("", "every night: "+c.serverFlags.nextCommand("run", path)+", and "+c.serverFlags.nextCommand("incidents", path))
	}
	return verdict, err
}

// prepareService isolates the service if it can, and otherwise says what that costs.
func (c *initCommand) prepareService(ctx context.Context, s *session.Session) {
	var obstacle error
	if session.IsURL(s.Options.Stack.DatabaseSource) {
		obstacle = errors.New("a service cannot be isolated on a database that is given by URL")
	} else if !c.skipsIsolation {
		obstacle = isolate.Check(ctx, s.RoleCommand)
	}
	if obstacle != nil {
		c.linePrinter.printLabeledLine("isolate", "%v; the service gets its addresses by variables instead", obstacle)
	}
	isolates := obstacle == nil && !c.skipsIsolation
	if c.service.Prepare(isolates); !isolates {
		c.linePrinter.printLabeledLine("files", "without isolation, each trial of the service writes into the real folder, and may change your files")
	}
}

func (c *initCommand) watchService(ctx context.Context, s *session.Session, path string) (*watch.Findings, error) {
	c.prepareService(ctx, s)
	if err := c.confirmRisks(ctx, c.service.RisksWithoutIsolation()); err != nil {
		return nil, err
	}
	found, err := c.recordRoutes(ctx, s, path)
	if err != nil {
		return nil, err
	}
	for _, phrase := range c.recorded.NotReproduced {
		c.linePrinter.printLabeledLine("database", "not reproduced: %s", phrase)
	}
	if refused := isolate.DescribeRefused("the service", c.withoutServed(found.Attempts), brokers.Of(c.service.Draft.Manifest.Broker.Kind).Kind); refused != "" {
		c.linePrinter.printLabeledLine("refused", "%s", refused)
	}
	for _, merged := range found.MergedDatabases {
		if merged.UsesBoth {
			c.linePrinter.printLabeledLine("database", "%s", merged)
		}
	}
	return found, nil
}

// writeManifest writes the manifest so far. It returns a bad-input error if that manifest cannot be run yet.
func (c *initCommand) writeManifest(path string) (targets.Target, error) {
	missing := c.service.Finish()
	if why := c.whyDraftIsWorse(path, missing); why != "" {
		return targets.Target{}, c.keepFormerManifest(path, why)
	}
	notStarted := c.service.Draft.Manifest.NotStarted
	for _, name := range slices.Sorted(maps.Keys(notStarted)) {
		c.linePrinter.printLabeledLine("not started", "%s (%s)", name, notStarted[name])
	}
	if err := c.saveDraft(path); err != nil {
		return targets.Target{}, err
	}
	if c.awaitsAcceptance {
		return targets.Target{}, exit.BadInput("%s is not complete, because nobody has accepted the proposal: run the command above", path)
	}
	if len(missing) > 0 {
		return targets.Target{}, exit.BadInput("%s is not complete; fill in what it marks as NOT SEEN, or run init again with --force:\n%s", path, c.describeMissing(missing))
	}
	target, err := c.app.loadManifest(path)
	if errors.As(err, new(targets.Problems)) {
		err = addFlagNamesToManifestErrors(err)
	}
	return target, err
}

// describeMissing returns a line of advice for each key.
func (c *initCommand) describeMissing(missing []draft.Key) string {
	var lines []string
	for _, key := range missing {
		line := fmt.Sprintf("  %s: %s", key, c.service.Draft.Missing[key])
		if part, ok := findInitPart(func(p initPart) bool { return p.Key() == key }); ok {
			line = fmt.Sprintf("  %s: give --%s, for example: %s", key, part.Part, part.example)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// withoutServed leaves out the connections to the addresses for which the draft has got a destination since.
func (c *initCommand) withoutServed(attempts []isolate.Attempt) []isolate.Attempt {
	isServed := map[string]bool{}
	for _, d := range c.service.Draft.Manifest.Destinations {
		isServed[d.Address] = true
	}
	return lists.Keep(attempts, func(a isolate.Attempt) bool { return !isServed[a.Addr()] })
}
