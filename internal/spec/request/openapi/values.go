package openapi

import (
	"cmp"
	"maps"
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// maxValues limits one request, because a few schemas that refer to each other can describe billions of fields.
const maxValues = 500

// generator makes the values of one request.
type generator struct {
	Choice
	route *Route
	// open holds the schemas whose values are being made. One that contains itself ends there.
	open                  []node
	valueCount, fillCount int
}

func (g *generator) takesExamples() bool { return g.Style != MadeUp && g.Nth == 0 }

// value returns a value for a schema, as encoding/json would decode it, or nil if the field is to be left out.
func (g *generator) value(name string, s node) any {
	if g.valueCount++; g.valueCount > maxValues || slices.ContainsFunc(g.open, s.isSameObject) {
		return nil
	}
	g.open = append(g.open, s)
	defer func() { g.open = g.open[:len(g.open)-1] }()
	choices := slices.DeleteFunc(slices.Concat(s.list("oneOf"), s.list("anyOf")), func(c node) bool { return c.text("type") == "null" })
	enum := s.dataList("enum")
	isNumber := s.includes("type", "integer") || s.includes("type", "number")
	switch {
	case isNumber && g.isSupply(name):
		return numberWithin(s, largeSupply)
	case s.example() != nil && g.takesExamples():
		return s.example()
	case s.data("default") != nil && !isNumber && s.data("items") == nil:
		return s.data("default")
	case s.data("const") != nil:
		return s.data("const")
	case len(enum) > 0:
		return enum[g.choiceAmong(len(enum))]
	case partCount(s) > 0:
		return g.object(name, s)
	case len(choices) > 0:
		return g.value(name, choices[0])
	case s.includes("type", "array"):
		return slices.DeleteFunc([]any{g.value(name, s.get("items"))}, func(v any) bool { return v == nil })
	case s.includes("type", "object"), name == "":
		return map[string]any{}
	case s.includes("type", "boolean"):
		return activePattern.MatchString(name)
	case isNumber:
		return numberWithin(s, float64(1+g.Nth))
	}
	return g.textFor(name, s)
}

func partCount(s node) int { return len(s.dataList("allOf")) + len(s.get("properties").object()) }

// choiceAmong avoids the first value for a change, because a new order usually has that one already. The last attempt
// at a creation takes the second value, because the other fields may not fit the first.
func (g *generator) choiceAmong(count int) int {
	if strings.Contains(g.route.Path, "{") {
		return (1 + int(g.Style)) % count
	}
	if g.Style == MadeUp {
		return 1 % count
	}
	return 0
}

func (g *generator) object(name string, s node) any {
	fields := map[string]any{}
	for _, part := range s.list("allOf") {
		value := g.value(name, part)
		more, isObject := value.(map[string]any)
		if !isObject && partCount(s) == 1 {
			return value
		}
		maps.Copy(fields, more)
	}
	for _, field := range s.get("properties").keys() {
		if !g.sends(s, field) {
			continue
		}
		if value := g.value(field, s.get("properties").get(field)); value != nil {
			fields[field] = value
		}
	}
	return fields
}

func (g *generator) sends(s node, field string) bool {
	switch property := s.get("properties").get(field); {
	case property.object() == nil, property.isTrue("readOnly"):
		return false
	case s.includes("required", field):
		return true
	case switchPattern.MatchString(field):
		return false
	case len(s.dataList("required")) == 0: // many generators mark nothing as required, and describe a request by its row
		return g.Style != OnlyRequired || field != "id"
	}
	return g.Style != OnlyRequired
}

// largeSupply is enough stock or credit for all orders of a run.
const largeSupply = 1_000_000

var (
	supplyPattern      = lazyregexp.New(`(?i)stock|balance|available|capacity|limit|credit|on_?hand|total_?(seats|tickets)`)
	supplyRoutePattern = lazyregexp.New(`(?i)(product|inventor|stock|catalog)[\w-]*/? (quantity|qty)$`)
	activePattern      = lazyregexp.New(`(?i)activ|enabl|avail|accept|agree`)
	// switchPattern matches an optional field that would delay the event, or make a demo fail on purpose.
	switchPattern = lazyregexp.New(`(?i)simulat|fail|delay|schedul|(send|run|deliver)_?at|coupon|promo|discount`)
)

func (g *generator) isSupply(name string) bool {
	return supplyPattern.MatchString(name) || supplyRoutePattern.MatchString(g.route.Path+" "+name)
}

func numberWithin(s node, n float64) float64 {
	lowest := s.number("minimum", math.Inf(-1))
	excluded := s.number("exclusiveMinimum", math.Inf(-1))
	if s.isTrue("exclusiveMinimum") { // that is the spelling before OpenAPI 3.1
		excluded = lowest
	}
	return min(max(n, lowest, math.Floor(excluded)+1), s.number("maximum", math.MaxFloat64))
}

// sampleFor returns a text for a format and a name. N stands for the number of the request. The hosts can never be real.
func sampleFor(format, name string) string {
	for _, pair := range [][2]string{
		{`^uuid`, "5a3e0000-0000-4000-8000-00000000000N"}, {`mail`, "buyerN@example.com"},
		{`^date .*birth`, "1990-01-0N"}, {`^date .*(end|until|out|to$)`, "2099-02-0N"}, {`^date `, "2099-01-0N"},
		{`^date-time .*(end|until|out|to$)`, "2099-01-0NT13:00:00Z"}, {`^date-time |_at$|date$`, "2099-01-0NT12:00:00Z"},
		{`^ur[il]|ur[il]$`, "http://receiver.example/events"}, {`(id|ids|key)$`, "5a3e0000-0000-4000-8000-00000000000N"},
		{`currency`, "USD"}, {`country`, "US"}, {`phone`, "+1202555010N"}, {`zip|postal`, "1000N"}, {`grant_type`, "password"},
		{`balance|limit`, "1000000"}, {`^decimal|amount|price|total`, "10.00"},
	} {
		if regexp.MustCompile("(?i)" + pair[0]).MatchString(format + " " + name) {
			return pair[1]
		}
	}
	return "sampleN"
}

func (g *generator) textFor(name string, s node) string {
	const maxLength = 1000
	text := strings.ReplaceAll(sampleFor(s.text("format"), name), "N", strconv.Itoa(1+g.Nth))
	if matches, err := regexp.MatchString(s.text("pattern"), text); err == nil && !matches {
		parsed, _ := syntax.Parse(s.text("pattern"), syntax.Perl) // it has just compiled
		text = shortestMatch(parsed)
	}
	text += strings.Repeat(cmp.Or(text, "x")[max(0, len(text)-1):], max(0, int(min(max(0, s.number("minLength", 0)), maxLength))-len(text)))
	return text[:int(min(float64(len(text)), max(0, s.number("maxLength", maxLength))))]
}

func shortestMatch(r *syntax.Regexp) (text string) {
	switch r.Op {
	case syntax.OpLiteral:
		return string(r.Rune)
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return regexp.MustCompile(r.String()).FindString("1Aa23456789BCDEFbcdef0-_ .+/:@")
	case syntax.OpRepeat:
		return strings.Repeat(shortestMatch(r.Sub[0]), r.Min)
	case syntax.OpPlus, syntax.OpCapture, syntax.OpAlternate:
		return shortestMatch(r.Sub[0])
	case syntax.OpConcat:
		for _, part := range r.Sub {
			text += shortestMatch(part)
		}
	default: // the empty text matches
	}
	return text
}
