// Package shrink proposes better versions of a failing scenario. [Shrink] makes the scenario
// smaller, and [ProposeHolds] adds faults that make a race repeat. The package is pure: the caller executes
// the scenarios.
package shrink

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Oracle reports whether a scenario fails in the same way as the one that is being shrunk. It executes
// the scenario as often as it needs to be sure. An error ends the shrinking, which has no limit of its own.
type Oracle func(ctx context.Context, s scenario.Scenario) (fails bool, err error)

// Shrink simplifies a failing scenario for as long as it still fails. It repeatedly takes the first
// simpler scenario that fails, in an order that depends only on the scenario and the history. Orders
// keep their names. Shrink assumes that the given scenario fails, and does not execute it. After an
// error it returns the smallest scenario so far.
//
// The history is that of a failing trial of the scenario. It tells which exchange was nearest to a
// fault on the clock. Without a history such a fault stays on the clock.
//
// Shrink does not use the package rapid, which shrinks only inside rapid.Check. That function panics
// outside of go test unless the test flags were parsed, takes its seed and its time limit from the
// flags of the process, stops by the clock, and writes a file.
func Shrink(ctx context.Context, s scenario.Scenario, fails Oracle, h []history.Event) (scenario.Scenario, error) {
	k := &shrinker{fails: fails, tried: scenarioSet{}, smallest: s}
	if _, err := k.tried.add(s); err != nil {
		return s, err
	}
	for progress := true; progress; {
		progress = false
		for _, simplify := range simplifications(history.NewView(h)) {
			for found := true; found; progress = progress || found {
				var err error
				if found, err = k.takeFirstFailing(ctx, simplify(k.smallest)); err != nil {
					return k.smallest, err
				}
			}
		}
	}
	return k.smallest, nil
}

type shrinker struct {
	fails    Oracle
	tried    scenarioSet
	smallest scenario.Scenario
}

// takeFirstFailing tries the candidates in order, and makes the first one that fails the smallest scenario.
func (k *shrinker) takeFirstFailing(ctx context.Context, candidates []scenario.Scenario) (found bool, err error) {
	for _, s := range candidates {
		isNew, err := k.tried.add(s)
		if err != nil {
			return false, err
		}
		if !isNew || s.Validate() != nil {
			continue
		}
		if err := ctx.Err(); err != nil {
			return false, fmt.Errorf("shrink a scenario: %w", context.Cause(ctx))
		}
		fails, err := k.fails(ctx, s)
		if err != nil {
			return false, fmt.Errorf("shrink a scenario: try a simpler one: %w", err)
		}
		if fails {
			k.smallest = s
			return true, nil
		}
	}
	return false, nil
}

// scenarioSet identifies scenarios by the text of their files.
type scenarioSet map[string]bool

// add puts the scenario into the set, and reports whether it is new.
func (set scenarioSet) add(s scenario.Scenario) (isNew bool, err error) {
	text, err := scenario.Format(s)
	if err != nil {
		return false, fmt.Errorf("shrink a scenario: %w", err)
	}
	isNew = !set[string(text)]
	set[string(text)] = true
	return isNew, nil
}
