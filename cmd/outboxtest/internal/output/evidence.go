package output

import (
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// Evidence is the value of the flag --evidence, which asks for the long form of a report. It is empty without the flag.
// The methods Type, String and Set implement pflag.Value.
type Evidence string

const (
	evidenceStory Evidence = "story"
	evidenceFull  Evidence = "full" // with the proxies' log
)

// AddFlag adds --evidence to a command.
func (e *Evidence) AddFlag(cmd *cobra.Command) {
	const usage = "print the long report, with every property and timeline; the `LEVEL` full adds the log of the proxies"
	cmd.Flags().VarPF(e, "evidence", "", usage).NoOptDefVal = string(evidenceStory)
}

// JoinEvidenceLevel turns the arguments "--evidence full" into "--evidence=full". pflag takes an optional value only in
// the second form, and earlier releases took both.
func JoinEvidenceLevel(args []string) []string {
	args = slices.Clone(args)
	for i := 0; i+1 < len(args) && args[i] != "--"; i++ {
		if args[i] == "--evidence" && new(Evidence).Set(args[i+1]) == nil {
			args = slices.Replace(args, i, i+2, "--evidence="+args[i+1])
		}
	}
	return args
}

func (e *Evidence) Type() string { return "string" }

func (e *Evidence) String() string { return string(*e) }

func (e *Evidence) Set(text string) error {
	if *e = Evidence(text); *e != evidenceStory && *e != evidenceFull {
		return errors.New("give story or full")
	}
	return nil
}

// IsWanted reports whether the user has asked for the long form.
func (e *Evidence) IsWanted() bool { return *e != "" }

// removeProxyLogUnlessRequested removes the proxies' log from a result, unless the user passed "--evidence full".
func (e *Evidence) removeProxyLogUnlessRequested(r report.Result) report.Result {
	if *e == evidenceFull {
		return r
	}
	return report.WithoutWireLog(r)
}

// PrintJudgement prints the verdict of each property on one history.
func (e *Evidence) PrintJudgement(w io.Writer, j properties.Judgement, history []properties.Event) {
	PrintLines(w, report.JudgementLines(j, history, *e != evidenceFull))
}
