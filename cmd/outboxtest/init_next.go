package main

import (
	"net/http"
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file says how to go on when the folder does not say enough, or when the service has failed.

// wayOn is what the next attempt does differently. It is zero if only the service's own error can tell.
type wayOn struct {
	needsStart, needsRelay, needsDump, needsRecording, needsOtherPath bool
}

func (c *initCommand) wayOnAfter(found *watch.Findings) wayOn {
	switch step := found.Failure.Step; {
	case found.LacksTables, step == diagnosis.Schema:
		return wayOn{needsDump: true, needsRecording: c.service.HasNoSourceOfRequests()}
	case step == diagnosis.Event: // the requests have worked
		return wayOn{needsRelay: !c.recorded.HasSeenOutput}
	case step == diagnosis.Committed:
	case step == diagnosis.App, step == diagnosis.Build:
		return wayOn{needsStart: true}
	case c.mayBeMistyped(found.Refusal):
		return wayOn{needsOtherPath: true}
	case slices.Contains([]string{"", manifest.RoleApp}, found.FailedProgram):
		return wayOn{needsDump: true, needsRecording: true}
	}
	return wayOn{}
}

// mayBeMistyped reports whether the service does not know the path or the method of a request that the user has typed.
// A request from a recording or a document is spelled right, so there a 404 more likely means a missing row.
func (c *initCommand) mayBeMistyped(refusal watch.Reply) bool {
	parts := []service.Part{service.Request, service.Order}
	if refusal.IsToSetup {
		parts = []service.Part{service.Setup}
	}
	isTyped := len(withoutFlags(c.givenWords, parts...)) < len(c.givenWords)
	return isTyped && (refusal.Status == http.StatusNotFound || refusal.Status == http.StatusMethodNotAllowed)
}

// commandFor returns "" if the user has given all that the way needs, because that command has just failed. The learned flags
// only save time, so they do not make it another command.
func (c *initCommand) commandFor(way wayOn, learned []string) string {
	var words []string
	add := func(isNeeded bool, part service.Part, text string) {
		if isNeeded && !c.service.IsGiven(part.Key()) {
			words, learned = append(words, "--"+string(part), text), withoutFlags(learned, part)
		}
	}
	add(way.needsStart, service.Start, "COMMAND")
	add(way.needsRelay, service.Relay, "COMMAND")
	add(way.needsDump, service.Schema, "dump.sql")
	next := *c
	if way.needsRecording && !c.records {
		words, next.givenWords = append(words, "--record"), withoutFlags(c.givenWords, service.Request, service.Requests, service.Order)
	}
	if len(words) == 0 {
		return ""
	}
	return next.nextAttempt(slices.Concat(learned, words)...)
}

// withoutFlags returns the words without the flags of the parts, and without their values.
func withoutFlags(words []string, parts ...service.Part) (kept []string) {
	for i := 0; i < len(words); i++ {
		if slices.ContainsFunc(parts, func(part service.Part) bool { return words[i] == "--"+string(part) }) {
			i++
		} else {
			kept = append(kept, words[i])
		}
	}
	return kept
}

func (c *initCommand) printWayOn(way wayOn, learned []string) {
	if way.needsOtherPath {
		c.linePrinter.printLabeledLine("request", "Check the path and the method that you typed. With --record, init takes the requests that your browser or your tests send.")
	}
	if way.needsDump {
		c.linePrinter.printLabeledLine("dump", "--schema dump.sql takes the tables and rows of a database that works, as pg_dump or mysqldump writes them.")
	}
	if way.needsRecording && !c.records {
		c.linePrinter.printLabeledLine("record", "--record starts the service, and takes the requests that you send with a browser or curl, or with a command after --.")
	}
	if command := c.commandFor(way, learned); command != "" {
		c.linePrinter.printLineToPaste("next", command)
	}
}

// printNextAttempt follows a failure. The requests that init has made up are there for the user to correct.
func (c *initCommand) printNextAttempt(found *watch.Findings) {
	for _, text := range c.recorded.TriedRequests {
		c.linePrinter.printLineToPaste("tried", text)
	}
	c.printWayOn(c.wayOnAfter(found), c.recorded.LearnedFlags)
}

// printWhatFolderLacks comes before anything starts. Only a missing start command ends init, because the service may supply the rest.
func (c *initCommand) printWhatFolderLacks() {
	if c.startsNothing {
		return
	}
	missing := c.service.Finish()
	if slices.Contains(missing, service.Start.Key()) {
		c.linePrinter.printLabeledLine("missing", "The folder does not say how the service starts.")
		c.printWayOn(wayOn{needsStart: true, needsDump: !c.service.IsGiven(service.Schema.Key()), needsRecording: c.service.HasNoSourceOfRequests()}, nil)
		return
	}
	if len(c.service.Folder.Schemas) == 0 && !c.service.IsGiven(service.Schema.Key()) {
		c.linePrinter.printLabeledLine("missing", "The folder has no schema. Unless the service creates its tables, give a dump of your database with --schema dump.sql.")
	}
	if c.service.HasNoSourceOfRequests() && !c.records {
		c.linePrinter.printLabeledLine("missing", "The folder has no requests. Unless the service serves an OpenAPI document, send your own with:")
		c.linePrinter.printLineToPaste("", c.commandFor(wayOn{needsDump: true, needsRecording: true}, nil))
	}
}
