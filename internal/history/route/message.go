package route

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Destination is where a message goes. The name of the first one is empty.
type Destination struct {
	Name string
	Kind brokers.Kind
}

func (d Destination) isFinal() bool    { return brokers.Of(d.Kind).IsFinal }
func (d Destination) takesCalls() bool { return brokers.Of(d.Kind).CallsConsumer }

// Message is what a program has sent or received.
type Message struct {
	manifest.Message
	Destination Destination
	Program     faults.Role
	At          time.Duration
}

// isCallOfConsumer reports whether the message is an effect, and so no output of the request itself.
func (m Message) isCallOfConsumer() bool {
	return m.Program.Base() == faults.Consumer && m.Destination.Name != ""
}

const mailType = "mail"

// event is a message, or one element of a batch.
type event struct {
	Message
	eventType    string
	hasTypeField bool
	fields       []fieldrule.Field
}

func (e event) valueAt(rule string) string {
	if i := slices.IndexFunc(e.fields, func(f fieldrule.Field) bool { return f.Rule == rule }); i >= 0 {
		return e.fields[i].Value
	}
	return ""
}

func (e event) valuesAt(rules []string) (values []string) {
	for _, rule := range rules {
		values = append(values, e.valueAt(rule))
	}
	return values
}

var (
	elementPattern      = lazyregexp.New(`(?i)^(body:\$(?:\.(?:events|messages|batch|records))?\[\d+\])\.`)
	controlTopicPattern = lazyregexp.New(`celeryev|pidbox|^_INBOX\.|^\$`)
)

// IsControlTopic reports whether a library talks to itself on the topic. It promises nothing for such messages.
func IsControlTopic(topic string) bool { return controlTopicPattern.MatchString(topic) }

func eventsIn(messages ...Message) (events []event) {
	for _, m := range messages {
		if IsControlTopic(m.Topic) {
			continue
		}
		all := fieldrule.List(m.Message)
		for _, fields := range splitBatch(append(all, fieldrule.IDsInTextsOf(all)...)) {
			named := typeIn(fields)
			e := event{Message: m, fields: fields, eventType: cmp.Or(named, m.plainTopic()), hasTypeField: named != ""}
			if e.isMail() {
				e.eventType = mailType
			}
			if m.Destination.Name != "" {
				e.eventType += manifest.OwedTo + m.Destination.Name
			}
			events = append(events, e)
		}
	}
	return events
}

// splitBatch returns the fields of each event. After a fault, a relay may put the same events into other batches.
func splitBatch(fields []fieldrule.Field) (parts [][]fieldrule.Field) {
	var shared []fieldrule.Field
	indexByElement := map[string]int{}
	for _, f := range fields {
		found := elementPattern.FindStringSubmatch(f.Rule)
		if found == nil {
			shared = append(shared, f)
			continue
		}
		if len(parts) == 0 && !strings.HasSuffix(found[1], "[0]") { // a list of arguments, and no list of events
			return [][]fieldrule.Field{fields}
		}
		if _, isKnown := indexByElement[found[1]]; !isKnown {
			indexByElement[found[1]], parts = len(parts), append(parts, nil)
		}
		f.Rule = "body:$" + strings.TrimPrefix(f.Rule, found[1])
		parts[indexByElement[found[1]]] = append(parts[indexByElement[found[1]]], f)
	}
	if len(parts) == 0 {
		return [][]fieldrule.Field{fields}
	}
	for i := range parts {
		parts[i] = append(parts[i], shared...)
	}
	return parts
}

var (
	typeNamePattern      = lazyregexp.New(`(?i)(event|message|job|task|actor|detail|^ce)[-_.]?(type|name|kind|class)$|(^|-)event$|^(task|__TypeId__|displayName|pattern)$`)
	vagueTypeNamePattern = lazyregexp.New(`(?i)^(type|kind|class|action|func|job)$`)
	typeValuePattern     = lazyregexp.New(`^[A-Za-z][\w.:/\\-]{0,119}$`)
	functionCallPattern  = lazyregexp.New(`^(\w+(?:\.\w+)+)\(`)
)

// typeIn returns the value of the field that says what has happened, or which job is to run. It may be empty.
func typeIn(fields []fieldrule.Field) string {
	isJob := slices.ContainsFunc(fields, func(f fieldrule.Field) bool { return strings.Contains(f.Rule, "opts") })
	named := lists.Keep(fields, func(f fieldrule.Field) bool {
		hasName := typeNamePattern.MatchName(f.Name) || vagueTypeNamePattern.MatchName(f.Name)
		isJobName := isJob && f.Name == "name"
		return (hasName || isJobName) && mayBeType(f)
	})
	for _, f := range fields {
		if call := functionCallPattern.FindStringSubmatch(f.Value); call != nil && f.Name == "description" {
			return call[1]
		}
	}
	if len(named) == 0 {
		return ""
	}
	depthOf := func(f fieldrule.Field) int { return max(1, strings.Count(f.Rule, ".")) }
	return slices.MinFunc(named, func(a, b fieldrule.Field) int {
		return cmp.Or(depthOf(a)-depthOf(b), lists.TrueFirst(typeNamePattern.MatchName(a.Name), typeNamePattern.MatchName(b.Name)))
	}).Value
}

func mayBeType(f fieldrule.Field) bool {
	return typeValuePattern.MatchString(f.Value) && withoutIDs(f.Value) == f.Value && !strings.Contains(f.Rule, "[")
}

var routingKeyPattern = lazyregexp.New(`^[A-Za-z_-]+(\.[A-Za-z_-]+)+$`)

func (m Message) plainTopic() string {
	if routingKeyPattern.MatchString(m.Key) {
		return m.Key
	}
	return cmp.Or(withoutIDs(m.Topic), "message")
}

var segmentPattern = lazyregexp.New(`[^./:\\]+`)

func withoutIDs(text string) string {
	return segmentPattern.ReplaceAllStringFunc(text, func(segment string) string {
		if looksLikeID(segment) || strings.HasPrefix(segment, brokers.GeneratedPrefix) {
			return "*"
		}
		return segment
	})
}

// Reader returns the function that finds the route's outputs in a destination's messages. Unless the route is repeated, they
// all belong to the only call.
func (r *Route) Reader(at Destination, onlyCall string) func(manifest.Message) []manifest.EventReading {
	return func(m manifest.Message) (readings []manifest.EventReading) {
		for _, e := range eventsIn(Message{Message: m, Destination: at}) {
			if fields, isOwed := r.read(e, onlyCall); isOwed {
				readings = append(readings, manifest.EventReading{EventFields: fields})
			}
		}
		return readings
	}
}

func (r *Route) read(e event, onlyCall string) (_ manifest.EventFields, isOwed bool) {
	o := r.outputOf(e.eventType)
	if o == nil || !o.mayBe(e) {
		return manifest.EventFields{}, false
	}
	fields, parts := manifest.EventFields{Event: true, Type: o.Type, Order: onlyCall}, e.valuesAt(o.IDFields)
	if r.IsRepeated {
		fields.Order, parts = o.Name.of(e.valueAt(o.Name.Field)), append(parts, e.valueAt(o.Name.Field))
	}
	if o.needsMessageID {
		fields.RepeatKey = e.repeatKey()
	}
	switch {
	case o.HasEventID && parts[0] != "":
		fields.ID = parts[0]
	case len(parts) > 0: // a history keeps no contents
		fields.ID = o.Type + "#" + digestOf(parts)
	default:
		fields.ID = o.Type + "#1"
	}
	return fields, true
}

func (r *Route) outputOf(eventType string) *Output {
	if i := slices.IndexFunc(r.Outputs, func(o Output) bool { return o.Type == eventType }); i >= 0 {
		return &r.Outputs[i]
	}
	return nil
}
