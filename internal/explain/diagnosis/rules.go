package diagnosis

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/targets"
)

// ruleAdvisor proposes values for event.order and event.id by searching the messages in the broker's log.
type ruleAdvisor struct {
	rules          targets.EventRules
	storedMessages []Message
	order          string
	ledgers        ledgers
}

// suggestRuleFixes says how to correct the rules that found nothing.
func (a ruleAdvisor) suggestRuleFixes() string {
	const general = "correct the rules under event; the line above says what they looked for and what they found"
	reader, err := manifest.CompileEvent(a.rules)
	if err != nil {
		return general
	}
	var fixes []string
	for _, m := range a.storedMessages {
		for _, e := range reader.Events(manifest.Message{Topic: m.Subject, Key: m.Subject, Header: m.Header, Body: m.Body}) {
			if fix := SuggestFormat(a.rules.Format, m.Body); e.Err != nil && fix != "" && a.rulesReadBody() {
				return fix
			}
			if e.Err != nil && e.Order == "" {
				fixes = appendUnique(fixes, a.suggestOrderRule())
			}
			if e.Err != nil && e.ID == "" {
				fixes = appendUnique(fixes, a.suggestIDRule(m))
			}
		}
	}
	return cmp.Or(strings.Join(fixes, "; "), general)
}

func (a ruleAdvisor) rulesReadBody() bool {
	r := a.rules
	return strings.Contains(strings.Join([]string{r.Each, r.Order, r.ID, r.Key, r.Sequence, r.When}, " "), "body")
}

func (a ruleAdvisor) suggestOrderRule() string {
	for _, m := range a.storedMessages {
		if rules := a.rulesThatFindOrder(m); len(rules) > 0 {
			return fmt.Sprintf("the order is at %s: write event: {order: '%s'}", strings.Join(rules, " and at "), rules[0])
		}
	}
	return "event.order must find the order's token, its UUID or its row's own id (the second column of committed), but the message has none of them"
}

func (a ruleAdvisor) suggestIDRule(m Message) string {
	if rules := a.rulesThatMayFindID(m); len(rules) > 0 {
		return fmt.Sprintf("an id may be at %s: write event: {id: '%s'} if that value is the same in every duplicate", strings.Join(rules, " or at "), rules[0])
	}
	return "event.id must find a value that is the same in every duplicate of an event, and differs between events"
}

// rulesThatFindOrder lists the manifest rules that find the order in a message. Rules that find the order's token,
// such as o1, come first. A match on the row id is weaker, because an unrelated number may equal that id by
// chance.
func (a ruleAdvisor) rulesThatFindOrder(m Message) []string {
	finder := manifest.NewOrderFinder([]string{a.order})
	var byToken, byID []string
	for _, f := range fieldsOf(m, a.rules.Each) {
		switch token, err := finder.Find(f.Value); {
		case err == nil && token == a.order:
			byToken = appendUnique(byToken, f.Rule)
		case a.ledgers.isRowID(a.order, f.Value):
			byID = appendUnique(byID, f.Rule)
		}
	}
	all := append(byToken, byID...)
	return all[:min(len(all), maxExamples)]
}

var uuidPattern = lazyregexp.New(`(?i)^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$`)

// rulesThatMayFindID lists the rules that may find the event's id. Fields that are named like an id come before fields that hold a UUID.
func (a ruleAdvisor) rulesThatMayFindID(m Message) []string {
	var byName, byValue []string
	for _, f := range fieldsOf(m, a.rules.Each) {
		switch name := strings.Trim(strings.ToLower(strings.NewReplacer("-", "", "_", "").Replace(f.Name)), " "); {
		case f.Rule == a.rules.Order:
		case strings.Contains(name, "eventid"), strings.Contains(name, "messageid"), strings.Contains(name, "msgid"), name == "id":
			byName = appendUnique(byName, f.Rule)
		case uuidPattern.MatchString(f.Value):
			byValue = appendUnique(byValue, f.Rule)
		}
	}
	all := append(byName, byValue...)
	return all[:min(len(all), maxExamples)]
}

// fieldsOf lists the values of a message. It skips the body if the manifest's event.each splits a message into several events.
func fieldsOf(m Message, eventEachRule string) []fieldrule.Field {
	if eventEachRule != "" {
		m.Body = nil
	}
	return fieldrule.List(fieldrule.Message{Topic: m.Subject, Header: m.Header, Body: m.Body})
}
