package main

import (
	"context"
	"errors"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
)

// removeLeftoversOfKilledRuns removes the folders, processes and containers that killed runs left behind, and prints each item.
// Items of a run that is still active are printed but not removed.
func removeLeftoversOfKilledRuns(ctx context.Context, notes labeledLinePrinter) error {
	localCount, localErr := removeLeftoverFoldersAndProcesses(notes)
	containerCount, containerErr := removeLeftoverContainers(ctx, notes)
	err := errors.Join(localErr, containerErr)
	if err == nil && localCount+containerCount == 0 {
		notes.printLabeledLine("clean", "no dead run left anything behind")
	}
	return err
}

func removeLeftoverFoldersAndProcesses(notes labeledLinePrinter) (removedRuns int, err error) {
	leftovers, err := stack.Clean()
	for _, l := range leftovers {
		if l.KeepReason != "" {
			for _, path := range l.Paths {
				notes.printLabeledLine("kept", "folder %s: %s", path, l.KeepReason)
			}
			continue
		}
		removedRuns++
		for _, path := range l.Paths {
			notes.printLabeledLine("removed", "folder %s of a dead run", path)
		}
		if l.HadProcesses {
			notes.printLabeledLine("killed", "the processes that a dead run had left")
		}
	}
	return removedRuns, err
}

// removeLeftoverContainers removes the containers, networks and images that killed runs left behind. A missing container
// engine is not an error.
func removeLeftoverContainers(ctx context.Context, notes labeledLinePrinter) (removedItems int, err error) {
	leftovers, err := engine.Clean(ctx)
	if missing, ok := errors.AsType[*engine.MissingError](err); ok {
		notes.printLabeledLine("engine", "no container engine answers, so doctor did not look for containers: %v", missing.Cause)
		return 0, nil
	}
	for _, l := range leftovers {
		if l.KeepReason != "" {
			notes.printLabeledLine("kept", "%s %s of the run %s: %s", l.Kind, l.Name, l.RunID, l.KeepReason)
			continue
		}
		removedItems++
		notes.printLabeledLine("removed", "%s %s of the run %s", l.Kind, l.Name, l.RunID)
	}
	return removedItems, err
}
