package output

import (
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// Evidence is the value of the flag --evidence. The flag decides whether the proxies' log is printed below the
// explanation of each violation. The methods Type, String and Set implement pflag.Value.
type Evidence struct{ includesProxyLog bool }

// AddFlag adds --evidence to a command.
func (e *Evidence) AddFlag(cmd *cobra.Command) {
	cmd.Flags().Var(e, "evidence", "print each violation at this `LEVEL` of detail: story, or full to add the log of the proxies")
}

func (e *Evidence) Type() string { return "string" }

func (e *Evidence) String() string {
	if e.includesProxyLog {
		return "full"
	}
	return "story"
}

func (e *Evidence) Set(text string) error {
	if e.includesProxyLog = text == "full"; text != e.String() {
		return errors.New("give story or full")
	}
	return nil
}

// removeProxyLogUnlessRequested removes the proxies' log from a result, unless the user passed "--evidence full".
func (e *Evidence) removeProxyLogUnlessRequested(r report.Result) report.Result {
	if e.includesProxyLog {
		return r
	}
	return report.WithoutWireLog(r)
}

// PrintJudgement prints the verdict of each property on one history.
func (e *Evidence) PrintJudgement(w io.Writer, j properties.Judgement, history []properties.Event) {
	PrintLines(w, report.JudgementLines(j, history, !e.includesProxyLog))
}
