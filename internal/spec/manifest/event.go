package manifest

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Format says how the body of a message is encoded. The zero value stands for a body that the rules read as it is.
// The layers are removed in the order of the fields.
type Format struct {
	Base64 bool `yaml:"base64,omitempty"`
	// Gzip means that a body may be compressed. A body without gzip's first bytes is left as it is.
	Gzip bool `yaml:"gzip,omitempty"`
	// Registry means that the header of Confluent's schema registry stands before the data.
	Registry bool `yaml:"registry,omitempty"`
	// Avro is the path of the schema that the data was written with.
	Avro string `yaml:"avro,omitempty"`
	// Protobuf is the path of a .proto file or of a descriptor set. Message names the body's type in it, or in Avro's file.
	Protobuf string `yaml:"protobuf,omitempty"`
	Message  string `yaml:"message,omitempty"`
	// Form means that the body is encoded as an HTML form.
	Form bool `yaml:"form,omitempty"`
}

// HasSchema reports whether the values of a body have the types of a schema.
func (f Format) HasSchema() bool { return f.Avro != "" || f.Protobuf != "" }

const formatKeySyntaxHint = "write gzip, base64, registry or form; or {avro: order.avsc}; or {protobuf: order.proto, message: shop.OrderPlaced}"

func (f *Format) setFromWord(word string) bool {
	*f = Format{Base64: word == "base64", Gzip: word == "gzip", Registry: word == "registry", Form: word == "form"}
	return *f != Format{}
}

func checkFormat(format Format, f *problemList) {
	encodings := keysThatAreSet([]manifestKeyPresence{{"avro", format.Avro != ""}, {"protobuf", format.Protobuf != ""}, {"form", format.Form}})
	if len(encodings) > 1 {
		f.add("event.format."+encodings[1], "a body cannot be both %s and %s; leave one of them out", encodings[0], encodings[1])
	}
	if format.Message != "" && !format.HasSchema() {
		f.add("event.format.message", "the key names a type of Protobuf or Avro; add protobuf or avro with the file that declares the type, or leave the key out")
	}
}

// checkFormatFilesExist checks the schema of the events, unless a build may still create it.
func checkFormatFilesExist(t Target, dir fs.FS, f *problemList) {
	check := func(key, name string) {
		if name == "" || len(t.Build) > 0 || f.hasProblem(key) {
			return
		}
		if info, err := fs.Stat(dir, name); err != nil || info.IsDir() {
			f.add(key, "there is no file %s; paths start at the manifest's folder", name)
		}
	}
	check("event.format.avro", t.Event.Format.Avro)
	check("event.format.protobuf", t.Event.Format.Protobuf)
}

// EventWithAbsolutePaths returns the event rules for a process that has another working directory.
func (t Target) EventWithAbsolutePaths() EventRules {
	rules := t.Event
	for _, path := range []*string{&rules.Format.Avro, &rules.Format.Protobuf} {
		if absolute, err := filepath.Abs(yamlfile.ResolvePath(t.Dir, *path)); *path != "" && err == nil {
			*path = absolute
		}
	}
	return rules
}

// Message is one message in a broker's log.
type Message = fieldrule.Message

// ErrOtherType is the error of [EventReader.DecodeBody] for a body which says that it is not of the type in
// [Format.Message]. Such a message is no event.
var ErrOtherType = errors.New("it is a message of another type")

// ExcludesMessages reports whether the rules may say of a message that it is no event.
func (r EventRules) ExcludesMessages() bool {
	return r.When != "" || r.Format.Protobuf != "" && r.Format.Registry && r.Format.Message != ""
}

// EventFields holds the values that the manifest's event rules extracted from one event.
type EventFields struct {
	Order, ID, Key, Sequence, Type string
	// RepeatKey is set only by a route. It is the field of the same name in a history's message.
	RepeatKey string
	// Event is false if the manifest's `event.when` condition says that the message is not an event. The other
	// fields are then empty.
	Event bool
}

// EventReading is the result of extracting the fields of one event. If Err is set, it says which field is missing
// and what the message contains instead. The fields that were found are still set.
type EventReading struct {
	EventFields
	Err error
}

// EventReader extracts events from broker messages, using the compiled event rules of a manifest. It is safe for
// concurrent use.
type EventReader struct {
	Format Format
	// Row is [EventRules.Row].
	Row string
	// DecodeBody turns a body into the text that the rules read, or gets as far as it can and returns an error. It is nil
	// if the rules read the body as it is.
	DecodeBody func(body []byte) ([]byte, error)

	// find takes the place of the rules, unless it is nil.
	find func(Message) []EventReading
	// A rule that the manifest does not set is nil.
	eventArrayRule, orderRule, eventIDRule, keyRule, sequenceRule, typeRule *fieldrule.Rule
	eventConditions                                                         fieldrule.Conditions
}

// CompileEvent checks the rules and returns a reader for them. The reader decodes no body: package payload adds the
// decoder, so that a manifest can be read without the libraries of the formats.
func CompileEvent(r EventRules) (*EventReader, error) {
	var errs []error
	reader := compileEventRules(r, func(key, _ string, err error) { errs = append(errs, fmt.Errorf("%s: %w", key, err)) })
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return reader, nil
}

// compileEventRules returns a reader for the rules. For each invalid rule, it calls report with the rule's
// manifest key, its text and the error.
func compileEventRules(r EventRules, report func(key, text string, err error)) *EventReader {
	const required, optional = true, false
	compile := func(key, text string, isRequired bool, compiler func(string) (fieldrule.Rule, error)) *fieldrule.Rule {
		if text == "" && !isRequired {
			return nil
		}
		rule, err := compiler(text)
		if err != nil {
			report(key, text, err)
		}
		return &rule
	}
	reader := &EventReader{
		Format:         r.Format,
		Row:            r.Row,
		eventArrayRule: compile("event.each", r.Each, optional, fieldrule.CompileArray),
		orderRule:      compile("event.order", r.Order, required, fieldrule.CompileFirstOf),
		eventIDRule:    compile("event.id", r.ID, required, fieldrule.CompileJoined),
		keyRule:        compile("event.key", r.Key, optional, fieldrule.Compile),
		sequenceRule:   compile("event.sequence", r.Sequence, optional, fieldrule.Compile),
		typeRule:       compile("event.type", r.Type, optional, fieldrule.Compile),
	}
	if _, _, err := SplitEventRow(r.Row); r.Row != "" && err != nil {
		report("event.row", r.Row, err)
	}
	if r.When != "" {
		var err error
		if reader.eventConditions, err = fieldrule.CompileConditions(r.When); err != nil {
			report("event.when", r.When, err)
		}
	}
	return reader
}

// ReaderWith returns a reader that decodes bodies as r does, and has a function in place of rules.
func ReaderWith(r *EventReader, find func(Message) []EventReading) *EventReader {
	return &EventReader{Format: r.Format, DecodeBody: r.DecodeBody, find: find}
}

// Decode returns the message with its body as the rules read it. A message that is already decoded is returned unchanged.
func (r *EventReader) Decode(m Message) Message {
	if r.DecodeBody == nil || m.EncodedBody != nil {
		return m
	}
	m.EncodedBody = m.Body
	m.Body, m.DecodeErr = r.DecodeBody(m.Body)
	return m
}

// Events returns the events in a message, in order. A message normally holds one event. If the manifest sets
// `event.each`, each element of the selected array is one event, and so is each line of a body in NDJSON. Events that do
// not match `event.when` are left out. If the message cannot be read at all, the result is one EventReading whose field
// Err is set and whose field Event is false.
func (r *EventReader) Events(m Message) []EventReading {
	if r.find != nil {
		return r.find(r.Decode(m))
	}
	elements, err := r.split(m)
	if err != nil {
		return []EventReading{{Err: fmt.Errorf("which are its events: %w", err)}}
	}
	var readings []EventReading
	for i, element := range elements {
		for _, e := range r.readEvent(element) {
			if e.Err != nil && (r.eventArrayRule != nil || len(elements) > 1) {
				e.Err = fmt.Errorf("event %d of %d: %w", i+1, len(elements), e.Err)
			}
			readings = append(readings, e)
		}
	}
	return readings
}

// split returns the parts of a message that may each be one event.
func (r *EventReader) split(m Message) ([]*fieldrule.Input, error) {
	whole := &fieldrule.Input{Message: r.Decode(m)}
	switch {
	case errors.Is(whole.DecodeErr, ErrOtherType):
		return nil, nil
	case r.eventArrayRule != nil:
		// Check the conditions on the headers, key and topic first. A message that fails them is not an event, and
		// might lack the array that `event.each` selects.
		if matches, err := r.eventConditions.WithoutBodyConditions().Match(whole); !matches {
			return nil, err
		}
		return r.eventArrayRule.ArrayElements(whole)
	case r.orderRule != nil && r.orderRule.ReadsJSON() && r.eventIDRule.ReadsJSON(): // a header's value would be the same for all lines
		return whole.Lines(), nil
	}
	return []*fieldrule.Input{whole}, nil
}

// readEvent returns a slice with one EventReading, or nil if the input does not match `event.when`.
func (r *EventReader) readEvent(in *fieldrule.Input) []EventReading {
	isEvent, err := r.eventConditions.Match(in)
	if err != nil {
		return []EventReading{{Err: fmt.Errorf("is it an event: %w", err)}}
	}
	if !isEvent {
		return nil
	}
	var errs []error
	find := func(name string, rule *fieldrule.Rule) string {
		if rule == nil {
			return ""
		}
		value, err := rule.FindValue(in)
		if err != nil {
			errs = append(errs, fmt.Errorf("no %s: %w", name, err))
		}
		return value
	}
	fields := EventFields{
		Event: true, Order: NameByRow(r.Row, find("order", r.orderRule)), ID: find("id", r.eventIDRule),
		Key: find("key", r.keyRule), Sequence: find("sequence", r.sequenceRule), Type: find("type", r.typeRule),
	}
	return []EventReading{{fields, errors.Join(errs...)}}
}
