package httpfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// mark stands on both sides of a value that only a trial knows, until [toTemplate] escapes the text around it.
// No file with this byte is read.
const mark = "\x00"

var errTooLarge = fmt.Errorf("it is larger than %d KiB", maxTextBytes>>10)

var (
	variableUse = lazyregexp.New(`\{\{[^{}\n]+\}\}`)
	notInName   = lazyregexp.New(`[^A-Za-z0-9]+`)
	// placeholder matches the value of a variable that the user is meant to fill in.
	placeholder      = lazyregexp.New(`(?i)^(|<[^<>]*>|\.\.\.|(your|paste|replace)[ _-].*|.*[_-]here)$`)
	bodyExpression   = lazyregexp.New(`^response\.body(?:\.\$|\.\*)?((?:\.[\w-]+|\[\d+\]|\["[\w-]+"\])*)$`)
	headerExpression = lazyregexp.New(`^response\.headers\.(?:valueOf\(")?([\w-]+)(?:"\))?$`)
)

func toTemplate(text string) string {
	pieces := strings.Split(text, mark)
	for i, piece := range pieces {
		switch {
		case i%2 == 0:
			if pieces[i] = manifest.Escape(piece); i+1 < len(pieces) && strings.HasSuffix(pieces[i], "{") {
				pieces[i] = strings.TrimSuffix(pieces[i], "{") + `{{"{"}}`
			}
		default:
			pieces[i] = "{{" + piece + "}}"
		}
	}
	return strings.Join(pieces, "")
}

// expander replaces the variables of one call.
type expander struct {
	*reader
	call *call
	// open lists the variables whose values are being expanded.
	open       []string
	addedBytes int
	err        error
}

func (x *expander) expand(text string) string {
	const maxDepth, maxExpansions = 20, 20000
	if !utf8.ValidString(text) {
		x.err = errors.New("it is not UTF-8")
	}
	if x.addedBytes += len(text); x.addedBytes > maxTextBytes {
		x.err = errTooLarge
		return ""
	}
	return variableUse.ReplaceAllStringFunc(text, func(use string) string {
		if x.err != nil {
			return ""
		}
		if x.expansionCount++; len(x.open) > maxDepth || x.expansionCount > maxExpansions {
			x.err = errors.New("its variables refer to themselves, or are too many")
			return ""
		}
		return x.valueOf(strings.TrimSpace(use[2 : len(use)-2]))
	})
}

func (x *expander) valueOf(name string) string {
	if name = strings.TrimPrefix(name, "$shared "); strings.HasPrefix(name, "$") {
		return x.dynamicValue(name)
	}
	if from, rest, ok := strings.Cut(name, ".response."); ok {
		field := rest[strings.LastIndexByte(rest, '.')+1:]
		return x.save(x.nearest(x.call, func(c *call) bool { return c.name == from }), from+"_"+field, "response."+rest)
	}
	if supplier := x.nearest(x.call, func(c *call) bool { return c.expressionByVariable[name] != "" }); supplier != nil {
		return x.save(supplier, name, supplier.expressionByVariable[name])
	}
	value := x.definedValue(name)
	if placeholder.MatchString(value) {
		return x.save(nil, name, "")
	}
	x.open = append(x.open, name)
	defer func() { x.open = x.open[:len(x.open)-1] }()
	return x.expand(value)
}

// definedValue returns the last definition before the call, or else the first after it, or else the environment's.
func (x *expander) definedValue(name string) (value string) {
	for _, d := range x.definitions {
		if d.name == name && (d.line < x.call.line || value == "") {
			value = d.value
		}
	}
	return cmp.Or(value, x.environment[name])
}

// nearest returns the last match before a call, or else the first after it, or nil. People run a file's requests in any order.
func (r *reader) nearest(to *call, matches func(*call) bool) (found *call) {
	for _, c := range r.calls {
		isNearer := found == nil || c.line < to.line
		if c != to && isNearer && matches(c) {
			found = c
		}
	}
	return found
}

// save returns the mark for a value from an answer. Without a supplier, or an expression that a rule can stand for,
// init looks for a field of that name in the answers.
func (x *expander) save(supplier *call, name, expression string) string {
	name = savedName(name)
	if supplier != nil {
		x.call.needs = append(x.call.needs, supplier)
		if rule := ruleFor(expression); rule != "" {
			name = x.addRule(supplier, name, rule)
		}
	}
	return mark + ".Saved." + name + mark
}

func (r *reader) addRule(c *call, name, rule string) (freeName string) {
	for known, other := range c.request.Save {
		if other == rule {
			return known
		}
	}
	if slices.Contains(r.savedNames, name) {
		name = fmt.Sprintf("v%d_%s", len(r.savedNames), name)
	}
	if r.savedNames = append(r.savedNames, name); c.request.Save == nil {
		c.request.Save = map[string]string{}
	}
	c.request.Save[name] = rule
	return name
}

func savedName(text string) string {
	return cmp.Or(strings.TrimLeft(strings.Trim(notInName.ReplaceAllString(text, "_"), "_"), "0123456789"), "value")
}

func ruleFor(expression string) (rule string) {
	expression = strings.ReplaceAll(expression, "'", `"`)
	if header := headerExpression.FindStringSubmatch(expression); header != nil {
		rule = "header:" + header[1]
	} else if body := bodyExpression.FindStringSubmatch(expression); body != nil && body[1] != "" { // a whole body may be JSON or not
		rule = "body:$" + body[1]
	}
	if _, err := fieldrule.CompileForResponse(rule); err != nil {
		return ""
	}
	return rule
}
