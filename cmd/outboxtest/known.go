package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/known"
	"github.com/outboxtest/outboxtest/internal/report"
)

// knownFailures are --known and --accept.
type knownFailures struct {
	file   string
	accept *string     // the reason; nil where nothing is to be accepted
	list   *known.List // nil without a file
}

func (k *knownFailures) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&k.file, "known", "", "exit with 0 in spite of the violations that `FILE` lists, and say which of them are gone")
	cmd.Flags().Func("accept", "add the violations that are found to the file of --known, with this `REASON`", func(reason string) error {
		k.accept = &reason
		return nil
	})
}

// load reads the list, before a long run.
func (k *knownFailures) load() (err error) {
	if k.accept != nil && (k.file == "" || strings.TrimSpace(*k.accept) == "" || strings.HasPrefix(*k.accept, "--")) {
		return badInput("--accept takes a reason and a list: --known known.yaml --accept 'ticket 123'")
	}
	if k.file == "" {
		return nil
	}
	switch k.list, err = known.Load(k.file); {
	case errors.Is(err, fs.ErrNotExist) && k.accept != nil:
		k.list = &known.List{}
		return canHold("--known", k.file)
	case errors.Is(err, fs.ErrNotExist):
		return badInput("--known %s: there is no such file; --accept REASON writes it", k.file)
	case err != nil:
		return badInput("--known %s: %w", k.file, err)
	}
	return nil
}

// hold holds a result against the list, and returns what is to be said of that.
func (k *knownFailures) hold(r *report.Result) (lines []string, err error) {
	if k.list == nil {
		return nil, nil
	}
	if k.accept != nil {
		// A new list is written though it is empty: the next run asks for the file.
		if n := k.list.Accept(*r, *k.accept); n > 0 || k.list.Version == 0 {
			if err := k.list.Save(k.file); err != nil {
				return nil, fmt.Errorf("write the known failures: %w", err)
			}
			lines = append(lines, fmt.Sprintf("accepted into %s: %d new, %d in all", report.Path(k.file), n, len(k.list.Known)))
		}
	}
	k.list.Mark(r)
	return append(lines, report.Known(*r)...), nil
}
