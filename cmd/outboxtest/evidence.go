package main

import (
	"bytes"
	"errors"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// evidence is the value of --evidence: whether the wire's log is printed with each story.
type evidence struct{ full bool }

func (e *evidence) add(cmd *cobra.Command) {
	cmd.Flags().Var(e, "evidence", "print this `MUCH` of a violation: story, or full for the wire's log too")
}

func (e *evidence) Type() string { return "string" }

func (e *evidence) String() string {
	if e.full {
		return "full"
	}
	return "story"
}

func (e *evidence) Set(text string) error {
	if e.full = text == "full"; text != e.String() {
		return errors.New("give story or full")
	}
	return nil
}

// of is a result with as much evidence as was asked for.
func (e *evidence) of(r report.Result) report.Result {
	if e.full {
		return r
	}
	return report.Brief(r)
}

// tell writes what the properties say of one history.
func (e *evidence) tell(b *bytes.Buffer, j properties.Judgement, h []properties.Event) {
	printLines(b, report.Judgement(j, h, !e.full))
}
