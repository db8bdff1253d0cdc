package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/propose"
	"github.com/outboxtest/outboxtest/internal/report"
)

// question is one of the five, with its parts.
type question struct {
	text, teaches string
	parts         []asked
}

// asked is a part that is asked for.
type asked struct {
	part propose.Part
	// text asks for it, where the question's own does not; forms says what can be typed.
	text, forms string
	// spare parts can be left out, by a dash.
	spare bool
}

// questions are the five.
func questions() []question {
	return []question{
		{"How does an order get in?", "The harness places orders as your callers do. Some field has to carry the order's name, {{.Order}} or {{.UUID}}, and the row has to keep it.",
			[]asked{
				{part: propose.Order, forms: `a request: POST /orders {"ref":"{{.Order}}"}; or: sql STATEMENT; STATEMENT; or: stdio`},
				{part: propose.Start, text: "Which command starts the service?", forms: "a command that stays in the foreground: it is killed, and a wrapper such as npm start would take the blow"},
			}},
		{"How are the tables made?", "They are made once; every trial gets a copy of the database.",
			[]asked{{part: propose.Schema, forms: "SQL files; or a migration command; or: by app; or: none"}}},
		{"What publishes the events?", "A process of its own is killed by itself; where the service publishes from a thread, they die together.",
			[]asked{
				{part: propose.Relay, forms: "a command; or: app"},
				{part: propose.Broker, text: "Which broker do they go to?", forms: strings.Join(manifest.BrokerKinds(), " or ")},
				{part: propose.Topic, text: "What does it publish to?", forms: "subjects, exchanges of RabbitMQ, topics of Kafka, or queues of SQS; - if it reads OUTBOXTEST_TOPIC", spare: true},
			}},
		{"Which query shows the committed orders?", "It is the ledger that everything else is judged by: the column with the order's name, and the row's own id.",
			[]asked{
				{part: propose.Committed, forms: "a query"},
				{part: propose.Pending, text: "Which query counts the events that are still to be published?", forms: "a query of one number; - for none. With it trials are shorter", spare: true},
			}},
		{"How is an event read?", "An event belongs to an order by its name or by the row's id; its own id has to be the same in every repeat.",
			[]asked{
				{part: propose.EventOrder, text: "Where does it name its order?", forms: "body:$.path, header:NAME, subject"},
				{part: propose.EventID, text: "Where is its own id?", forms: "header:NAME, body:$.path"},
			}},
	}
}

// answers completes a proposal: by asking, where somebody is there to answer.
func (a *app) answers(cmd *cobra.Command, folder string, p *propose.Proposal, f initFlags, say notes) error {
	others, supported := p.OtherBrokers(), propose.Brokers("and")
	if len(others) > 0 {
		say.note("broker", "%s: init knows no clients of it, only of %s", strings.Join(others, ", "), supported)
	}
	if a.terminal != nil && !f.yes {
		in := &lines{f: a.terminal}
		return ask(a.errOut, func() (string, error) { return in.next(cmd.Context()) }, p, cmd)
	}
	if len(others) > 0 && !cmd.Flags().Changed(string(propose.Relay)) {
		return badInput("nothing was written: the service publishes to %s, and init knows the clients of %s only; if it publishes there too, say by what: --relay %s",
			strings.Join(others, ", "), supported, flagOf(propose.Relay).example)
	}
	if lacks := p.Missing(); len(lacks) > 0 {
		return missing(folder, lacks)
	}
	for _, part := range propose.Parts() {
		// Without a topic the service may publish where nobody reads.
		if value := p.Value(part); value != "" || part == propose.Topic && !p.Seen(part) {
			say.note(string(part), "%s", cmp.Or(value, "-"))
			for _, line := range p.Why(part) {
				printLines(say.w, report.Fold("              ", line))
			}
		}
	}
	return nil
}

// ask asks the questions for what no flag has said.
func ask(w io.Writer, line func() (string, error), p *propose.Proposal, cmd *cobra.Command) error {
	tell := func(text string) { printLines(w, report.Fold("     ", text)) }
	list := questions()
	for i, q := range list {
		fmt.Fprintf(w, "\n%d/%d  %s\n", i+1, len(list), q.text)
		tell(q.teaches)
		for _, part := range q.parts {
			if cmd.Flags().Changed(string(part.part)) || part.part == propose.Start && strings.HasPrefix(p.Value(propose.Order), "sql ") {
				continue
			}
			if part.part == propose.Broker && p.Seen(propose.Broker) {
				continue
			}
			if part.part == propose.Topic && p.Value(propose.Topic) == "" && len(p.Why(propose.Topic)) == 0 {
				continue // it takes the subject from its environment
			}
			if part.text != "" {
				fmt.Fprintln(w)
				tell(part.text)
			}
			if err := askPart(w, line, tell, p, part); err != nil {
				return err
			}
		}
	}
	fmt.Fprintln(w)
	if lacks := p.Missing(); len(lacks) > 0 {
		return badInput("nothing was written: still missing: %s (--%s)", lacks[0].Text, lacks[0].Part)
	}
	return nil
}

// askPart asks until an answer makes sense.
func askPart(w io.Writer, line func() (string, error), tell func(string), p *propose.Proposal, part asked) error {
	for _, why := range p.Why(part.part) {
		tell("- " + why)
	}
	tell("Type " + part.forms)
	for {
		proposal := p.Value(part.part)
		lacking := slices.ContainsFunc(p.Missing(), func(lack propose.Lack) bool { return lack.Part == part.part })
		if proposal != "" && !lacking {
			fmt.Fprintf(w, "     Enter takes: %s\n", proposal)
		}
		fmt.Fprint(w, "     > ")
		text, err := line()
		if errors.Is(err, io.EOF) {
			return badInput("the input ended before the last question: nothing was written")
		}
		if err != nil {
			return err
		}
		switch text = strings.TrimSpace(text); {
		case text == "" && !lacking:
			return nil
		case text == "":
			tell("There is nothing to propose here: type it, or press Ctrl-C.")
			continue
		case text == "-" && part.spare:
			text = ""
		}
		if err = p.Set(part.part, text); err == nil {
			err = p.Check(part.part)
		}
		if err == nil {
			return nil
		}
		tell(err.Error())
	}
}
