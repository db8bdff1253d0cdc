// Program offered uses every package that docs/reference/compatibility.md offers to other modules. The
// script .ci/install-check builds and runs it in a module of its own.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/targets/reference/polling"
)

// What a test or a tool of another module calls, and main does not.
var (
	_ func(*testing.M, ...targets.Target)                                            = harness.Main
	_ func(testing.TB, targets.Target, harness.Options)                              = harness.Test
	_ func(context.Context, targets.Target, harness.Options) (harness.Result, error) = harness.Run
	_ func(string) (targets.Target, error)                                           = targets.Load
	_ func(string) (scenario.Scenario, error)                                        = scenario.Load
)

func main() {
	// The harness starts this program again for each role of the target.
	harness.Child(polling.Target())
	if err := replay(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// replay kills whichever relay of the reference comes to the first publish, of which nothing may be lost.
func replay(ctx context.Context) (err error) {
	fault, err := faults.ParseFault(`kill at relay.*/broker "publish" #1 before`)
	if err != nil {
		return err
	}
	options := harness.Options{Jobs: 1}
	session, err := harness.Open(ctx, options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, session.Close()) }()
	replayed, err := session.Replay(ctx, polling.Target(), scenario.Scenario{
		Workload: []scenario.Step{{Place: &scenario.Order{Order: "o1"}}},
		Faults:   []faults.Fault{fault},
	}, 1, options)
	if err != nil {
		return err
	}
	if judgement := properties.Judge(replayed.History); judgement.Verdict != properties.Pass {
		return fmt.Errorf("a healthy outbox is judged %s: %+v", judgement.Verdict, judgement)
	}
	return nil
}
