package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Verb says what an [Effect] does to its table.
type Verb string

// These constants are the values of [Verb].
const (
	// Insert adds a row, and Adjust changes a number. Each must happen exactly once.
	Insert Verb = "insert"
	Adjust Verb = "adjust"
	// Set writes a row or a value, and Delete removes a row. A second time does no harm.
	Set    Verb = "set"
	Delete Verb = "delete"
	// CallOut sends a request or a mail to a destination, at least once.
	CallOut Verb = "call"
	// Ignore names a table that is not judged, such as a log of attempts.
	Ignore Verb = "ignore"
)

// IsIdempotent reports whether a repeat leaves the same rows.
func (v Verb) IsIdempotent() bool { return v != Insert && v != Adjust }

// Effect is one line of a footprint, such as "adjust stock.quantity". See docs/guides/consumers.md.
type Effect struct {
	Verb Verb
	// Table is the name of the destination for [CallOut].
	Table, Column, Value string
	// Path selects the calls to one path of a URL, in which * stands for any one part. It may be empty.
	Path string
	// Times is the number of rows, adjustments or calls for one event. It is at least 1.
	Times int
}

var effectPattern = lazyregexp.New(`^(insert|adjust|set|delete|ignore) ([^\s.=]+)(?:\.([^\s.=]+)(?: ?= ?(\S.*))?)?(?: x([1-9]\d{0,3}))?$`)

var callPattern = lazyregexp.New(`^call (\w+)(?: (/[^\s?]*))?(?: x([1-9]\d{0,3}))?$`)

// ParseEffect reads what [Effect.String] writes.
func ParseEffect(text string) (Effect, error) {
	line := strings.Join(strings.Fields(text), " ")
	if strings.HasPrefix(line, string(CallOut)) {
		return parseCall(line)
	}
	parts := effectPattern.FindStringSubmatch(line)
	if parts == nil {
		return Effect{}, fmt.Errorf("%q is no effect; write insert TABLE, adjust TABLE.COLUMN, set TABLE.COLUMN = VALUE, delete TABLE or ignore TABLE, with no schema before the table", text)
	}
	e := Effect{Verb: Verb(parts[1]), Table: parts[2], Column: parts[3], Value: strings.Trim(parts[4], "' ")}
	e.Times, _ = strconv.Atoi(cmp.Or(parts[5], "1")) // the pattern allows only digits
	switch {
	case e.Verb == Adjust && (e.Column == "" || e.Value != ""):
		return e, fmt.Errorf("%q needs the column of the number, and no value, as in adjust stock.quantity", text)
	case e.Column != "" && e.Verb != Set && e.Verb != Adjust:
		return e, fmt.Errorf("%q is about a whole row; write the table alone, without a schema or a column", text)
	case e.Times > 1 && e.Verb.IsIdempotent():
		return e, fmt.Errorf("%q may happen any number of times; leave the count out", text)
	}
	return e, nil
}

func parseCall(line string) (Effect, error) {
	parts := callPattern.FindStringSubmatch(line)
	if parts == nil {
		return Effect{}, fmt.Errorf("%q is no call; write call DESTINATION, or add a path without a query, as in call hook /orders/*/paid", line)
	}
	times, _ := strconv.Atoi(cmp.Or(parts[3], "1")) // the pattern allows only digits
	return Effect{Verb: CallOut, Table: parts[1], Path: parts[2], Times: times}, nil
}

func (e Effect) String() string {
	text := string(e.Verb) + " " + e.Table
	if e.Path != "" {
		text += " " + e.Path
	}
	if e.Column != "" {
		text += "." + e.Column
	}
	if e.Value != "" {
		text += " = " + e.Value
	}
	if e.Times > 1 {
		text += " x" + strconv.Itoa(e.Times)
	}
	return text
}

// Footprint holds what a consumer commits for each type of event. The empty type stands for all.
type Footprint map[string][]Effect

// Of returns the effects of one event.
func (f Footprint) Of(eventType string) []Effect {
	if all, isUntyped := f[""]; isUntyped {
		return all
	}
	return f[eventType]
}

// Lines returns the footprint as a manifest has it. One of the results is nil.
func (f Footprint) Lines() (forAll []string, byType map[string][]string) {
	byType = map[string][]string{}
	for eventType, effects := range f {
		for _, e := range effects {
			byType[eventType] = append(byType[eventType], e.String())
		}
	}
	if len(byType) == 0 || byType[""] != nil {
		return byType[""], nil
	}
	return nil, byType
}

// String returns the footprint on one line, in the syntax of a manifest.
func (f Footprint) String() string {
	list := func(lines []string) string { return "[" + strings.Join(lines, ", ") + "]" }
	forAll, byType := f.Lines()
	if byType == nil {
		return list(forAll)
	}
	var entries []string
	for _, eventType := range slices.Sorted(maps.Keys(byType)) {
		entries = append(entries, eventType+": "+list(byType[eventType]))
	}
	return "{" + strings.Join(entries, ", ") + "}"
}

// FootprintOf returns the key effects of a consumer in a manifest that has been checked.
func FootprintOf(c Consumer) Footprint {
	f := Footprint{}
	for eventType, lines := range c.effectLines() {
		for _, line := range lines {
			e, _ := ParseEffect(line) // the check has reported an error
			f[eventType] = append(f[eventType], e)
		}
	}
	return f
}

func (c Consumer) effectLines() map[string][]string {
	if c.Effects != nil {
		return map[string][]string{"": c.Effects}
	}
	return c.EffectsByType
}

// withNamesOfFootprint makes the program one consumer, which applies the types that its footprint lists.
func (c Consumer) withNamesOfFootprint(name string) Consumer {
	if len(c.effectLines()) == 0 {
		return c
	}
	if len(c.Names) == 1 {
		name = c.Names[0]
	}
	if c.Names, c.Events = []string{name}, nil; len(c.EffectsByType) > 0 {
		c.Events = map[string][]string{name: slices.Sorted(maps.Keys(c.EffectsByType))}
	}
	return c
}

func checkEffects(t Target, c ConsumerProgram, f *problemList) {
	key, lines := c.Key+".effects", c.effectLines()
	if c.Applied != "" {
		f.add(key, "applied and effects both say what the consumer commits; leave one of them out")
	}
	if len(c.EffectsByType) > 0 && t.Event.Type == "" && t.Event.ID != "" {
		f.add(key, "the manifest does not read an event's type; add a rule such as type: 'body:$.type' under event")
	}
	for _, eventType := range slices.Sorted(maps.Keys(lines)) {
		at := key
		if eventType != "" {
			at = yamlfile.JoinKey(key, eventType)
		}
		if !slices.ContainsFunc(lines[eventType], func(line string) bool { return !strings.HasPrefix(line, string(Ignore)) }) {
			f.add(at, "the list has no effect; write an effect such as insert invoices, or leave the key out")
		}
		for i, line := range lines[eventType] {
			if err := checkEffect(t, line); err != nil {
				f.add(fmt.Sprintf("%s[%d]", at, i), "%v", err)
			}
		}
	}
}

func checkEffect(t Target, line string) error {
	e, err := ParseEffect(line)
	if err != nil || e.Verb != CallOut {
		return err
	}
	switch d, isKnown := t.Destinations[e.Table]; {
	case !isKnown:
		return fmt.Errorf("there is no destination %q; add it under the key destinations, as %[1]s: {kind: http}", e.Table)
	case !brokers.Of(d.Kind).IsFinal:
		return fmt.Errorf("the destination %s is a broker; a consumer can call only one of the kind http or smtp", e.Table)
	case e.Path != "" && !brokers.Of(d.Kind).CallsConsumer:
		return fmt.Errorf("a mail has no path; write call %s", e.Table)
	}
	return nil
}

// All returns the effects of all types.
func (f Footprint) All() []Effect { return slices.Concat(slices.Collect(maps.Values(f))...) }

// Names reports whether a line of any type is about the table.
func (f Footprint) Names(table string) bool {
	return slices.ContainsFunc(f.All(), func(e Effect) bool { return e.Verb != CallOut && strings.EqualFold(e.Table, table) })
}

// Calls reports whether a line of any type is a call to the destination.
func (f Footprint) Calls(destination string) bool {
	return slices.ContainsFunc(f.All(), func(e Effect) bool { return e.Verb == CallOut && e.Table == destination })
}
