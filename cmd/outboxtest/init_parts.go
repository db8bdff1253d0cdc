package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/dialogue"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/targets"
)

// initPart describes one thing that the user can tell init, by a flag or in answer to a question.
type initPart struct {
	service.Part
	usage, question, example string
}

func initParts() []initPart {
	return []initPart{
		{service.Start, "the `COMMAND` that starts the service", "Which command starts the service?", "./service"},
		// The setup is read first, because a request may use its answers.
		{service.Setup, "a `REQUEST` that comes first, such as a login, an SQL file, or sql followed by statements; later requests use a field of its answer as $NAME; the flag may be repeated", "", ""},
		{service.Request, "a `REQUEST` that leads to an event: a curl or grpcurl command, or any other command; repeat the flag for each further one, which uses a field of an earlier answer as $NAME", "Which request leads to an event?",
			`curl -X POST localhost:8080/orders -d '{"sku":"a","note":"x"}'`},
		{service.Requests, "take the routes from a `FILE`: the HAR file of a browser or an end-to-end test, an .http file, or an OpenAPI document", "", ""},
		{service.Order, "like --request, as `TEXT`: POST /orders and a body, or sql followed by statements, or stdio", "", ""},
		{service.SideService, "a side service such as a cache or a mock, as `PORT=COMMAND`: the port at which your service expects it, and a command that listens on {{.Port}}; the flag may be repeated", "", ""},
		{service.EnvFile, "give the processes the variables of this `FILE`, in place of those in .env; the flag may be repeated", "", ""},
		{service.Ready, "`WHEN` the service is ready: GET /path, port, or log followed by a regular expression (default: port)", "", ""},
		// The consumers are read first, because a schema may name one.
		{service.Consumer, "the `COMMAND` that starts your consumer, in place of those in the compose file or the Procfile; for several, repeat the flag with NAME:COMMAND", "", ""},
		{service.Schema, "`HOW` the tables are created: SQL files, their folder, a migration command, by app, or none; consumer:HOW is for a database that the consumer has to itself", "How are the tables created? Name SQL files, or a command.", "npm run migrate"},
		{service.Relay, "the `COMMAND` that starts the relay, the curl command that a scheduler sends, or app if the service publishes the events itself; a period may come first, as in every 5m COMMAND", "Which command starts the process that publishes the events?", "./relay"},
		{service.Broker, "the `KIND` of destination that the events go to: " + strings.Join(brokers.Kinds(), ", "), "", ""},
		{service.Topic, "the `NAMES` of the NATS subjects, RabbitMQ exchanges, Kafka topics, SQS queues, Redis keys or HTTP paths", "", ""},
		{service.Committed, "the `QUERY` for committed orders: it selects the column with the order's name, and the row's own id; with --event-order and --event-id, it makes an order of a request that has {{.Order}}", "", ""},
		{service.Pending, "the `QUERY` that counts the events that are not published yet", "", ""},
		{service.EventOrder, "the `RULE` that finds the order in an event, such as body:$.order", "", ""},
		{service.EventID, "the `RULE` that finds the id of an event, such as header:Event-Id", "", ""},
	}
}

func findInitPart(matches func(initPart) bool) (initPart, bool) {
	parts := initParts()
	if i := slices.IndexFunc(parts, matches); i >= 0 {
		return parts[i], true
	}
	return initPart{}, false
}

// setPartsFromFlags gives init what the flags say.
func (c *initCommand) setPartsFromFlags(cmd *cobra.Command) error {
	if cmd.Flags().Changed(string(service.Request)) && cmd.Flags().Changed(string(service.Order)) {
		return exit.BadInput("--request and --order both give the requests: leave one of them out")
	}
	if cmd.Flags().Changed(string(service.Requests)) && (cmd.Flags().Changed(string(service.Request)) || cmd.Flags().Changed(string(service.Order))) {
		return exit.BadInput("--requests replaces --request and --order: record all requests in the file, or give each with --request")
	}
	// The flag --broker replaces the manifest's broker, so the service can be watched only with that kind.
	if given, ok := brokers.Find(func(d brokers.Descriptor) bool {
		source := strings.TrimPrefix(c.serverFlags.unvalidatedOptions.Broker, serverSourceContainer+":")
		return source == string(d.Kind) || strings.HasPrefix(source, d.ServerURLScheme+"://")
	}); ok && len(*c.textsByPart[service.Broker]) == 0 {
		*c.textsByPart[service.Broker] = []string{string(given.Kind)}
	}
	for _, part := range initParts() {
		for _, text := range *c.textsByPart[part.Part] {
			if err := c.service.Set(part.Part, text); err != nil {
				return exit.BadInput("--%s: %v", part.Part, err)
			}
		}
	}
	for _, variable := range c.envAssignments {
		name, value, ok := strings.Cut(variable, "=")
		if !ok {
			return exit.BadInput("--env %s: give NAME=VALUE", variable)
		}
		if err := c.service.SetEnv(name, value); err != nil {
			return exit.BadInput("--env: %v", err)
		}
	}
	return nil
}

// ask asks for a part, if there is a terminal.
func (c *initCommand) ask(ctx context.Context, part service.Part) error {
	if c.terminal == nil {
		return nil
	}
	described, _ := findInitPart(func(p initPart) bool { return p.Part == part })
	q := dialogue.Question{Text: described.question, Help: []string{"For example: " + described.example}}
	if part == service.Request {
		q.Help = append(q.Help, "Or press Enter, and then send your requests to outboxtest init --force --record.")
	}
	if part == service.Start {
		for _, p := range c.service.Folder.Starts {
			q.Help, q.Proposal = append(q.Help, p.Source+" has: "+p.Text), cmp.Or(q.Proposal, p.Text)
		}
	}
	return c.terminal.Ask(ctx, q, func(answer string) error {
		if answer == q.Proposal { // the draft has that command, with its folder and its build
			return nil
		}
		c.givenWords = append(c.givenWords, "--"+string(part), answer)
		return c.service.Set(part, answer)
	})
}

// confirmRisks asks before a service is started that might reach something outside the trial.
func (c *initCommand) confirmRisks(ctx context.Context, risks []string) error {
	isConfirmed := len(risks) == 0
	if !isConfirmed && c.terminal != nil {
		q := dialogue.Question{Text: "The service is not isolated. Start it anyway? (yes or no)", Help: risks, Proposal: "no"}
		var err error
		if isConfirmed, err = c.confirm(ctx, q); err != nil {
			return err
		}
	}
	if !isConfirmed {
		return exit.BadInput("nothing was started, because the service is not isolated, and\n  %s", strings.Join(risks, "\n  "))
	}
	return nil
}

// flagsForFailure names the flags of init that stand for the manifest's keys in the fix for a failure.
func flagsForFailure(f *diagnosis.Failure) string {
	switch {
	case f.Step == diagnosis.App:
		return " There, app.start is --start, and app.env is --env."
	case f.Step == diagnosis.Order && strings.Contains(f.Fix, "its token"):
		return " There, --setup sends a login first, and --request can use its token as $TOKEN."
	case f.Step == diagnosis.Order && strings.Contains(f.Fix, " setup"):
		return " There, setup is --setup, which takes a request, a command or an SQL file."
	}
	return ""
}

// flagsForRefusedCall says how init provides an address that a failed service could not reach, or returns "".
func flagsForRefusedCall(attempts []isolate.Attempt) string {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == "" })
	if i < 0 {
		return ""
	}
	advice := "\n  If the service needs " + attempts[i].Addr() + ", start a stub with --service PORT=COMMAND."
	if attempts[i].Protocol == isolate.ProtocolTLS && attempts[i].TLSFailure == "" {
		advice += " It calls that address with TLS, so add --tls too."
	}
	return advice
}

// addFlagNamesToManifestErrors rewrites a manifest's validation errors, so that each error names the flag that caused it.
func addFlagNamesToManifestErrors(err error) error {
	problems, ok := errors.AsType[targets.Problems](err)
	if !ok {
		return err
	}
	var lines []string
	for _, problem := range problems {
		source := problem.Key
		switch part, ok := findInitPart(func(p initPart) bool { return strings.HasPrefix(problem.Key, string(p.Key())) }); {
		case strings.Contains(problem.Key, ".env."):
			source = "--env " + problem.Key[strings.LastIndex(problem.Key, ".")+1:]
		case ok:
			source = "--" + string(part.Part)
		case problem.Key == "name":
			source = "--name"
		}
		lines = append(lines, "  "+source+": "+problem.Text)
	}
	return exit.BadInput("the manifest is not valid:\n%s", strings.Join(slices.Compact(lines), "\n"))
}
