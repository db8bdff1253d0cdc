package main

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

// printOperations shows what init has learned from the requests after the first, and which routes have no request.
func (c *initCommand) printOperations(found *watch.Findings) {
	lines, operations := c.linePrinter, found.Operations
	for _, o := range operations.List {
		var parts []string
		if o.After != "" {
			parts = append(parts, "after "+o.After)
		}
		if o.While != "" {
			parts = append(parts, "while "+string(o.While))
		}
		if o.Events != nil {
			parts = append(parts, "events "+strings.Join(o.Events, ", "))
		}
		if o.Changes != "" {
			parts = append(parts, "changes "+o.Changes)
		}
		lines.printLineToPaste("operation", strings.TrimSuffix(o.Name+": "+strings.Join(parts, "; "), ": "))
	}
	for _, o := range operations.List {
		if o.Warning != "" {
			lines.printLabeledLine("events", "%s", o.Warning)
		}
	}
	for _, sentence := range c.service.Plan.Warnings {
		lines.printLabeledLine("warning", "%s", sentence)
	}
	const maxLeftOut, maxRoutes = 10, 30
	for _, sentence := range operations.LeftOut[:min(len(operations.LeftOut), maxLeftOut)] {
		lines.printLabeledLine("left out", "%s", sentence)
	}
	if more := len(operations.LeftOut) - maxLeftOut; more > 0 {
		lines.printLabeledLine("left out", "%s lists %d more, each with its reason.", c.manifestFileName, more)
	}
	if routes := found.UncoveredRoutes(c.service.Draft.Manifest); len(routes) > 0 && found.Plan == nil {
		lines.printLabeledLine("not covered", "%s has writing routes that no operation covers. Give a --request for each one that changes an order:", found.APIDocumentPath)
		for _, route := range routes[:min(len(routes), maxRoutes)] {
			lines.printLineToPaste("", strings.Join(strings.Fields(route), " "))
		}
		if more := len(routes) - maxRoutes; more > 0 {
			lines.printLabeledLine("", "and %d more", more)
		}
	}
}
