// Package dialogue asks the questions of outboxtest init on a terminal, and puts the answers into
// a proposed manifest.
package dialogue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/cli/exit"
	"github.com/outboxtest/outboxtest/internal/cli/output"
	"github.com/outboxtest/outboxtest/internal/propose"
	"github.com/outboxtest/outboxtest/internal/report"
)

// question is one numbered question that init asks. A question can cover several parts of the manifest, and has
// one prompt for each part.
type question struct {
	text, explanation string
	prompts           []prompt
}

// A prompt asks the user for one part of the manifest.
type prompt struct {
	manifestPart propose.Part
	// text is what the prompt asks. The field is empty if the question's own text already asks for this part of
	// the manifest.
	text string
	// answerFormat describes what the user can type.
	answerFormat string
	// isOptional is true if the user may type a dash to leave the part out.
	isOptional bool
}

func questions() []question {
	return []question{
		{"How does an order get in?", "The harness places orders in the same way as your callers. One field must carry the order's name, {{.Order}} or {{.UUID}}, and the order's row must store it.",
			[]prompt{
				{manifestPart: propose.Order, answerFormat: `a request: POST /orders {"ref":"{{.Order}}"}; or: sql STATEMENT; STATEMENT; or: stdio`},
				{manifestPart: propose.Start, text: "Which command starts the service?", answerFormat: "a command that stays in the foreground. Avoid a wrapper such as npm start: the harness would kill the wrapper instead of the service"},
			}},
		{"How are the tables made?", "The harness creates the tables once. Every trial gets a copy of that database.",
			[]prompt{{manifestPart: propose.Schema, answerFormat: "SQL files; or a migration command; or: by app; or: none"}}},
		{"What publishes the events?", "A relay in its own process is killed separately. If a thread of the service publishes, both are killed together.",
			[]prompt{
				{manifestPart: propose.Relay, answerFormat: "a command; or: app"},
				{manifestPart: propose.Broker, text: "Which broker do the events go to?", answerFormat: strings.Join(brokers.Kinds(), " or ")},
				{manifestPart: propose.Topic, text: "What does the relay publish to?", answerFormat: "NATS subjects, RabbitMQ exchanges, Kafka topics or SQS queues; - if the relay reads OUTBOXTEST_TOPIC", isOptional: true},
			}},
		{"Which query shows the committed orders?", "The harness compares all events with the result of this query. Select the column with the order's name, and the row's own id.",
			[]prompt{
				{manifestPart: propose.Committed, answerFormat: "a query"},
				{manifestPart: propose.Pending, text: "Which query counts the events that are still to be published?", answerFormat: "a query that returns one number; - for none. This query makes trials shorter", isOptional: true},
			}},
		{"How is an event read?", "An event refers to its order by the order's name or by the row's id. The event's own id must be the same in every duplicate.",
			[]prompt{
				{manifestPart: propose.EventOrder, text: "Where does the event name its order?", answerFormat: "body:$.path, header:NAME, subject"},
				{manifestPart: propose.EventID, text: "Where is the event's own id?", answerFormat: "header:NAME, body:$.path"},
			}},
	}
}

// dialogue is the state of one call to [Ask].
type dialogue struct {
	answerReader *lineReader
	out          io.Writer
	proposal     *propose.Proposal
}

// Ask asks the user about each part of a proposed manifest, and stores the answers in the proposal. It skips each
// part for which setByFlag returns true.
func Ask(ctx context.Context, terminal *os.File, out io.Writer, p *propose.Proposal, setByFlag func(propose.Part) bool) error {
	d := dialogue{&lineReader{file: terminal}, out, p}
	list := questions()
	for i, q := range list {
		fmt.Fprintf(out, "\n%d/%d  %s\n", i+1, len(list), q.text)
		d.printWrapped(q.explanation)
		for _, prompt := range q.prompts {
			if setByFlag(prompt.manifestPart) || d.canSkipPrompt(prompt.manifestPart) {
				continue
			}
			if err := d.askUntilValid(ctx, prompt); err != nil {
				return err
			}
		}
	}
	fmt.Fprintln(out)
	if missing := p.Missing(); len(missing) > 0 {
		return exit.BadInput("nothing was written: still missing: %s (--%s)", missing[0].Text, missing[0].Part)
	}
	return nil
}

func (d dialogue) printWrapped(text string) { output.PrintLines(d.out, report.Wrap("     ", text)) }

// canSkipPrompt reports whether init can skip the prompt for a part of the manifest. The service's files or an
// earlier answer can make a prompt unnecessary.
func (d dialogue) canSkipPrompt(part propose.Part) bool {
	switch part {
	case propose.Start: // no start command is needed if the harness runs the SQL statements itself
		return strings.HasPrefix(d.proposal.Value(propose.Order), "sql ")
	case propose.Broker:
		return d.proposal.Seen(part)
	case propose.Topic: // the service reads the topic from its environment
		return d.proposal.Value(part) == "" && len(d.proposal.Why(part)) == 0
	}
	return false
}

func (d dialogue) askUntilValid(ctx context.Context, p prompt) error {
	if p.text != "" {
		fmt.Fprintln(d.out)
		d.printWrapped(p.text)
	}
	for _, why := range d.proposal.Why(p.manifestPart) {
		d.printWrapped("- " + why)
	}
	d.printWrapped("Type " + p.answerFormat)
	for {
		isMissing := slices.ContainsFunc(d.proposal.Missing(), func(lack propose.Lack) bool { return lack.Part == p.manifestPart })
		if proposed := d.proposal.Value(p.manifestPart); proposed != "" && !isMissing {
			fmt.Fprintf(d.out, "     Press Enter for: %s\n", proposed)
		}
		fmt.Fprint(d.out, "     > ")
		answer, err := d.answerReader.readLine(ctx)
		if errors.Is(err, io.EOF) {
			return exit.BadInput("the input ended before the last question: nothing was written")
		}
		if err != nil {
			return err
		}
		switch answer = strings.TrimSpace(answer); {
		case answer == "" && !isMissing:
			return nil
		case answer == "":
			d.printWrapped("There is nothing to propose here: type an answer, or press Ctrl-C.")
			continue
		case answer == "-" && p.isOptional:
			answer = ""
		}
		if err = d.proposal.Set(p.manifestPart, answer); err == nil {
			err = d.proposal.Check(p.manifestPart)
		}
		if err == nil {
			return nil
		}
		d.printWrapped(err.Error())
	}
}
