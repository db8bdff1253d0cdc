package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// checkEventIsReadable checks that an event names the committed order and has an id.
func (o *observation) checkEventIsReadable() Step {
	rules, log := o.manifest.Event, o.ledgers.brokerLog
	wrongStep := func(what, fix string) Step {
		return o.facts.failedStepIfTrialEnded(what, fix, messageEvidence(o.facts.StoredMessages)...).markCertainIf(o.allEventsPublished())
	}
	if len(log) == 0 && rules.When == "" && rules.ExcludesMessages() {
		return wrongStep(fmt.Sprintf("by the registry's header, none of the log's %s is a %s", lists.Count(o.ledgers.ignoredMessageCount, "message"), rules.Format.Message),
			"correct event.format.message, or let the .proto file declare its messages in the same order as the registered schema")
	}
	if len(log) == 0 {
		return wrongStep(fmt.Sprintf("the when rule, %s, excludes all %s of the log", rules.When, lists.Count(o.ledgers.ignoredMessageCount, "message")),
			"correct event.when: a message counts as an event only if the condition holds")
	}
	whyUnreadable := ""
	for _, m := range log {
		switch {
		case m.Unread != "":
			whyUnreadable = m.Unread
		case m.Order != o.order && !o.ledgers.isRowID(o.order, m.Order):
		case rules.ID != "" && m.EventID != "":
			return okStep(fmt.Sprintf("%s by %s, its id %s by %s", o.order, rules.Order, truncate(m.EventID), rules.ID))
		default:
			whyUnreadable = "its id is empty"
		}
	}
	if whyUnreadable != "" {
		return wrongStep("an event cannot be read: "+whyUnreadable, o.ruleAdvisor().suggestRuleFixes())
	}
	committed := o.order // later orders are left out, because their number depends on the speed of the machine
	for _, row := range slices.Backward(o.ledgers.committedRows) {
		if row.Order == o.order && row.ID != "" {
			committed = fmt.Sprintf("%s (its row's own id is %s)", o.order, truncate(row.ID))
		}
	}
	return wrongStep(fmt.Sprintf("an event names the order %q by %s, but committed has %s", truncate(log[0].Order), rules.Order, committed), o.ruleAdvisor().suggestOrderRule())
}

func (o *observation) ruleAdvisor() ruleAdvisor {
	return ruleAdvisor{o.manifest.Event, o.facts.StoredMessages, o.order, o.ledgers}
}

// messageEvidence shows the subject, the headers and the start of the body of the first message.
func messageEvidence(messages []Message) []string {
	if len(messages) == 0 {
		return nil
	}
	m, headers, body := messages[0], "it has no headers", "its body is empty"
	if len(m.Header) > 0 {
		texts := mapSlice(slices.Sorted(maps.Keys(m.Header)), func(name string) string { return name + ": " + strings.Join(m.Header[name], ", ") })
		headers = "its headers: " + truncate(strings.Join(texts, "; "))
	}
	if isBinary(m.Body) {
		body = "its body: " + truncate(fmt.Sprintf("%+q", m.Body[:min(len(m.Body), maxTextBytes)]))
	} else if len(m.Body) > 0 {
		body = "its body: " + truncate(string(m.Body))
	}
	return []string{"its subject: " + truncate(m.Subject), headers, body}
}
