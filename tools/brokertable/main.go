// Command brokertable runs outboxtest demo on every broker and writes the results into the last column of the
// table in docs/destinations/README.md.
//
// The table's rows decide which brokers run. The counts come from the demo's JSON result, so the table can only
// report what really happened.
//
// The exit status is 0 if every target got its expected verdict on every broker, and 1 otherwise.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: brokertable OUTBOXTEST PAGE")
		os.Exit(3)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := updateTable(ctx, os.Args[1], os.Args[2])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "brokertable:", err)
		os.Exit(1)
	}
}

// brokerRowPattern matches a row of the table in docs/destinations/README.md. It captures the broker's kind, and the text
// before and after the last table cell.
var brokerRowPattern = regexp.MustCompile("(?m)^(\\| `\\{kind: ([a-z]+)\\}`.*\\| )[^|\n]*( \\|)$")

// updateTable runs the demo on one broker after another, and saves the page after each broker.
func updateTable(ctx context.Context, command, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	rows := brokerRowPattern.FindAllSubmatch(text, -1)
	if len(rows) == 0 {
		return fmt.Errorf("%s has no table whose rows begin with a broker, such as | `{kind: nats}`", path)
	}
	var errs []error
	for _, r := range rows {
		kind := string(r[2])
		fmt.Fprintln(os.Stderr, "brokertable:", kind)
		d, err := runDemo(ctx, command, kind)
		if err != nil {
			return fmt.Errorf("%s: %w", kind, err)
		}
		summary := summarizeDemoResult(d)
		if d.Verdict != properties.Pass {
			errs = append(errs, fmt.Errorf("%s: %s", kind, summary))
		}
		text = replaceBrokerResultCell(text, kind, summary)
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return err
		}
	}
	return errors.Join(errs...)
}

// replaceBrokerResultCell writes a result into the last cell of a broker's row.
func replaceBrokerResultCell(text []byte, kind, summary string) []byte {
	return brokerRowPattern.ReplaceAllFunc(text, func(line []byte) []byte {
		parts := brokerRowPattern.FindSubmatch(line)
		if string(parts[2]) != kind {
			return line
		}
		return []byte(string(parts[1]) + summary + string(parts[3]))
	})
}

// runDemo runs the demo on a broker. A nonzero exit status is not an error if the demo wrote a result.
func runDemo(ctx context.Context, command, kind string) (d report.Demo, err error) {
	dir, err := os.MkdirTemp("", "brokertable-")
	if err != nil {
		return d, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	result := filepath.Join(dir, "demo.json")
	cmd := exec.CommandContext(ctx, command, "demo", "--whole", "--broker", kind, "--json", result)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	runErr := cmd.Run()
	if ctx.Err() != nil {
		return d, errors.New("interrupted; the rows of the finished brokers are written")
	}
	text, err := os.ReadFile(result)
	if err != nil {
		return d, errors.Join(runErr, err)
	}
	if err := json.Unmarshal(text, &d); err != nil {
		return d, fmt.Errorf("read the result: %w", err)
	}
	if len(d.Targets) == 0 {
		return d, errors.Join(runErr, errors.New("the demonstration had no targets"))
	}
	return d, nil
}

// summarizeDemoResult returns the text of the table cell for a demo's result.
func summarizeDemoResult(d report.Demo) string {
	var references, passed, mutants, caught int
	for _, r := range d.Targets {
		outcome := report.OutcomeOf(r)
		if r.Expected == properties.Pass {
			references++
			if outcome == report.Passed {
				passed++
			}
			continue
		}
		mutants++
		if outcome == report.Caught {
			caught++
		}
	}
	return fmt.Sprintf("%d of %d references pass, %d of %d mutants are caught", passed, references, caught, mutants)
}
