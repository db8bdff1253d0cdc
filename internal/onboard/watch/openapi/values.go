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

	"github.com/getkin/kin-openapi/openapi3"
)

// maxValues limits one request, because a few schemas that refer to each other can describe billions of fields.
const maxValues = 500

// generator makes the values of one request.
type generator struct {
	Choice
	route *Route
	// open holds the schemas whose values are being made. One that contains itself ends there.
	open       []*openapi3.Schema
	valueCount int
}

func (g *generator) takesExamples() bool { return g.Style != MadeUp && g.Nth == 0 }

// value returns a value for a schema, as encoding/json would decode it, or nil if the field is to be left out.
func (g *generator) value(name string, ref *openapi3.SchemaRef) any {
	s := cmp.Or(cmp.Or(ref, &openapi3.SchemaRef{}).Value, &openapi3.Schema{})
	if g.valueCount++; g.valueCount > maxValues || slices.Contains(g.open, s) {
		return nil
	}
	g.open = append(g.open, s)
	defer func() { g.open = g.open[:len(g.open)-1] }()
	choices := slices.DeleteFunc(slices.Concat(s.OneOf, s.AnyOf), func(c *openapi3.SchemaRef) bool { return c.Value == nil || c.Value.Type.Is("null") })
	isNumber := s.Type.Includes(openapi3.TypeInteger) || s.Type.Includes(openapi3.TypeNumber)
	switch {
	case isNumber && g.isSupply(name):
		return numberWithin(s, largeSupply)
	case s.Example != nil && g.takesExamples():
		return s.Example
	case s.Default != nil && !isNumber && s.Items == nil:
		return s.Default
	case len(s.Enum) > 0:
		return s.Enum[g.choiceAmong(len(s.Enum))]
	case len(s.AllOf)+len(s.Properties) > 0:
		return g.object(name, s)
	case len(choices) > 0:
		return g.value(name, choices[0])
	case s.Type.Includes(openapi3.TypeArray):
		return slices.DeleteFunc([]any{g.value(name, s.Items)}, func(v any) bool { return v == nil })
	case s.Type.Includes(openapi3.TypeObject), name == "":
		return map[string]any{}
	case s.Type.Includes(openapi3.TypeBoolean):
		return activePattern.MatchString(name)
	case isNumber:
		return numberWithin(s, float64(1+g.Nth))
	}
	return g.textFor(name, s)
}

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

func (g *generator) object(name string, s *openapi3.Schema) any {
	fields := map[string]any{}
	for _, part := range s.AllOf {
		value := g.value(name, part)
		more, isObject := value.(map[string]any)
		if !isObject && len(s.AllOf)+len(s.Properties) == 1 {
			return value
		}
		maps.Copy(fields, more)
	}
	for _, field := range slices.Sorted(maps.Keys(s.Properties)) {
		if !g.sends(s, field) {
			continue
		}
		if value := g.value(field, s.Properties[field]); value != nil {
			fields[field] = value
		}
	}
	return fields
}

func (g *generator) sends(s *openapi3.Schema, field string) bool {
	switch property := s.Properties[field].Value; {
	case property == nil, property.ReadOnly:
		return false
	case slices.Contains(s.Required, field):
		return true
	case switchPattern.MatchString(field):
		return false
	case len(s.Required) == 0: // many generators mark nothing as required, and describe a request by its row
		return g.Style != OnlyRequired || field != "id"
	}
	return g.Style != OnlyRequired
}

// largeSupply is enough stock or credit for all orders of a run.
const largeSupply = 1_000_000

var (
	supplyPattern      = regexp.MustCompile(`(?i)stock|balance|available|capacity|limit|credit|on_?hand|total_?(seats|tickets)`)
	supplyRoutePattern = regexp.MustCompile(`(?i)(product|inventor|stock|catalog)[\w-]*/? (quantity|qty)$`)
	activePattern      = regexp.MustCompile(`(?i)activ|enabl|avail|accept|agree`)
	// switchPattern matches an optional field that would delay the event, or make a demo fail on purpose.
	switchPattern = regexp.MustCompile(`(?i)simulat|fail|delay|schedul|(send|run|deliver)_?at|coupon|promo|discount`)
)

func (g *generator) isSupply(name string) bool {
	return supplyPattern.MatchString(name) || supplyRoutePattern.MatchString(g.route.Path+" "+name)
}

func numberWithin(s *openapi3.Schema, n float64) float64 {
	if s.Min != nil && s.ExclusiveMin {
		n = max(n, math.Floor(*s.Min)+1)
	}
	return min(max(n, *cmp.Or(s.Min, &n)), *cmp.Or(s.Max, new(math.MaxFloat64)))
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

func (g *generator) textFor(name string, s *openapi3.Schema) string {
	const maxLength = 1000
	text := strings.ReplaceAll(sampleFor(s.Format, name), "N", strconv.Itoa(1+g.Nth))
	if matches, err := regexp.MatchString(s.Pattern, text); err == nil && !matches {
		parsed, _ := syntax.Parse(s.Pattern, syntax.Perl) // it has just compiled
		text = shortestMatch(parsed)
	}
	text += strings.Repeat(cmp.Or(text, "x")[max(0, len(text)-1):], max(0, int(min(s.MinLength, maxLength))-len(text)))
	return text[:min(uint64(len(text)), *cmp.Or(s.MaxLength, new(uint64(maxLength))))]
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
