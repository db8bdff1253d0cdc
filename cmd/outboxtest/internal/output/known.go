package output

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/explain/known"
	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// KnownFailures holds the values of the flags --known and --accept, and the list of known failures from the
// --known file.
type KnownFailures struct {
	// File is the value of --known.
	File         string
	acceptReason *string     // nil without --accept
	list         *known.List // nil without --known
}

func (k *KnownFailures) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&k.File, "known", "", "do not fail for the violations that `FILE` lists, and report those that a whole sweep no longer finds")
	cmd.Flags().Func("accept", "add the violations that are found to the file of --known, with this `REASON`", func(reason string) error {
		k.acceptReason = &reason
		return nil
	})
}

func (k *KnownFailures) load() (err error) {
	if k.acceptReason != nil && (k.File == "" || strings.TrimSpace(*k.acceptReason) == "" || strings.HasPrefix(*k.acceptReason, "--")) {
		return exit.BadInput("--accept needs a reason and a --known file: --known known.yaml --accept 'ticket 123'")
	}
	if k.File == "" {
		return nil
	}
	switch k.list, err = known.Load(k.File); {
	case errors.Is(err, fs.ErrNotExist) && k.acceptReason != nil:
		k.list = &known.List{}
		return checkFilePath("--known", k.File)
	case errors.Is(err, fs.ErrNotExist):
		return exit.BadInput("--known %s: there is no such file; add --accept REASON to create it", k.File)
	case err != nil:
		return exit.BadInput("--known %s: %v", k.File, err)
	}
	return nil
}

// markKnownViolations marks each violation that is on the list of known failures. With --accept, the new violations are
// first added to that list. The caller should print the returned lines at the end of the report.
func (k *KnownFailures) markKnownViolations(r *report.Result) (lines []string, err error) {
	if k.list == nil {
		return nil, nil
	}
	if k.acceptReason != nil {
		// If the known-failures file does not exist yet, save the list even if it is empty, because the next run
		// needs the file.
		if n := k.list.Accept(*r, *k.acceptReason); n > 0 || k.list.Version == 0 {
			if err := k.list.Save(k.File); err != nil {
				return nil, fmt.Errorf("write the known failures: %w", err)
			}
			lines = append(lines, fmt.Sprintf("accepted into %s: %d new, %d in all", report.DisplayPath(k.File), n, len(k.list.Known)))
		}
	}
	k.list.Mark(r)
	return append(lines, report.KnownFailureLines(*r)...), nil
}
