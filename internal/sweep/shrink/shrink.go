// Package shrink proposes better versions of a failing scenario. [Shrink] makes the scenario smaller, and
// [ProposeHolds] adds faults that make a race repeatable. The package executes no trials itself: the caller
// executes the scenarios.
package shrink

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Oracle reports whether a scenario fails in the same way as the original scenario. An Oracle may execute the
// scenario several times to be sure. [Shrink] has no limit of its own, so an Oracle returns an error to stop it.
type Oracle func(ctx context.Context, s scenario.Scenario) (fails bool, err error)

// Shrink simplifies a failing scenario for as long as the scenario still fails. In each round it takes the first
// simpler scenario that fails. The sequence of attempts depends only on the scenario and the history. Orders keep
// their names. Shrink assumes that the given scenario fails, and does not execute it. After an error, Shrink
// returns the smallest scenario so far.
//
// The argument h is the history of a failing trial of the scenario. Shrink uses the history to move a fixed-time
// fault to the nearest exchange. Without a history, such a fault keeps its fixed time.
//
// Shrink does not use the library rapid, which shrinks only inside rapid.Check. Outside of go test, rapid.Check
// panics unless the test flags were parsed. It also reads its seed and time limit from command-line flags, stops
// at that time limit, and writes a file.
func Shrink(ctx context.Context, s scenario.Scenario, fails Oracle, h []history.Event) (scenario.Scenario, error) {
	k := &shrinker{stillFails: fails, triedScenarios: scenarioSet{}, smallestScenario: s}
	if _, err := k.triedScenarios.add(s); err != nil {
		return s, err
	}
	for progress := true; progress; {
		progress = false
		for _, simplify := range simplifications(history.NewView(h)) {
			for found := true; found; progress = progress || found {
				var err error
				if found, err = k.keepFirstFailingScenario(ctx, simplify(k.smallestScenario)); err != nil {
					return k.smallestScenario, err
				}
			}
		}
	}
	return k.smallestScenario, nil
}

type shrinker struct {
	stillFails       Oracle
	triedScenarios   scenarioSet
	smallestScenario scenario.Scenario
}

// keepFirstFailingScenario tries the candidates in order, and stores the first failing candidate as the smallest scenario
// so far.
func (k *shrinker) keepFirstFailingScenario(ctx context.Context, candidates []scenario.Scenario) (found bool, err error) {
	for _, s := range candidates {
		isNew, err := k.triedScenarios.add(s)
		if err != nil {
			return false, err
		}
		if !isNew || s.Validate() != nil {
			continue
		}
		if err := ctx.Err(); err != nil {
			return false, fmt.Errorf("shrink a scenario: %w", context.Cause(ctx))
		}
		fails, err := k.stillFails(ctx, s)
		if err != nil {
			return false, fmt.Errorf("shrink a scenario: try a simpler one: %w", err)
		}
		if fails {
			k.smallestScenario = s
			return true, nil
		}
	}
	return false, nil
}

// scenarioSet is a set of scenarios. The key is the text of a scenario's file.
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
