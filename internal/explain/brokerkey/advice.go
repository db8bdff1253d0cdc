package brokerkey

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// maxReasons limits the reasons in one sentence.
const maxReasons = 3

// Advice returns what was seen of one role, and the fix with the line for the manifest. Both are "" if the role gives
// no reason to change the key.
func (p Proposal) Advice(role faults.Role) (what, fix string) {
	var texts []string
	for _, r := range p.Reasons {
		if r.Role == role && len(texts) < maxReasons {
			texts = append(texts, r.What)
		}
	}
	if len(texts) == 0 {
		return "", ""
	}
	return strings.Join(texts, "; "), "write this line in the manifest: " + Line(p.Broker)
}

// AdviceForFailure returns one text for a role that has exited or has not become ready, or "" if the broker refused
// that role nothing that the key could give it.
func (p Proposal) AdviceForFailure(role faults.Role) string {
	p.Reasons = slices.DeleteFunc(slices.Clone(p.Reasons), func(r Reason) bool { return !r.IsRefusal })
	if what, fix := p.Advice(role); what != "" {
		return what + "; " + fix
	}
	return ""
}

// Line returns the key as one line of a manifest.
func Line(b manifest.Broker) string {
	var keys []string
	add := func(key, value string) {
		if value != "" && value != "[]" && value != "{}" {
			keys = append(keys, key+": "+value)
		}
	}
	add("kind", b.Kind)
	add("stream", yamlText(b.Stream))
	add("existing-stream", yamlText(b.ExistingStream))
	add("topics", yamlList(b.Topics))
	add("exchange-type", b.ExchangeType)
	add("deduplication-scope", b.DeduplicationScope)
	add("queues", yamlList(b.Queues))
	var queues []string
	for _, name := range slices.Sorted(maps.Keys(b.QueuesAs)) {
		switch q := b.QueuesAs[name]; {
		case q.DeliveryLimit > 0:
			queues = append(queues, fmt.Sprintf("%s: {type: %s, delivery-limit: %d}", yamlText(name), q.Type, q.DeliveryLimit))
		case q.Type == "":
			queues = append(queues, yamlText(name)+": classic")
		default:
			queues = append(queues, yamlText(name)+": "+q.Type)
		}
	}
	add("queues", "{"+strings.Join(queues, ", ")+"}")
	return "broker: {" + strings.Join(keys, ", ") + "}"
}

var plainYAMLPattern = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9._-]*)?$`)

// yamlText returns a name as YAML, in quotes if it needs them.
func yamlText(name string) string {
	if plainYAMLPattern.MatchString(name) && !slices.Contains([]string{"true", "false", "null"}, strings.ToLower(name)) {
		return name
	}
	return fmt.Sprintf("%q", name)
}

func yamlList(names []string) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = yamlText(name)
	}
	return "[" + strings.Join(texts, ", ") + "]"
}
