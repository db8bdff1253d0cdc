package fieldrule

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// condition compares one field with a value.
type condition struct {
	left    Rule
	negated bool
	right   string
}

// Conditions are a compiled when rule. A message matches if it meets all of them.
type Conditions []condition

const (
	conditionHint = `write RULE == VALUE or RULE != VALUE, such as body:$.type == OrderPlaced, and " and " between several`
	andSeparator  = " and "
)

// CompileConditions parses comparisons that are joined by "and". If no comparison follows an
// "and", that word is part of the value before it.
func CompileConditions(text string) (Conditions, error) {
	var list Conditions
	for rest, more := text, true; more; {
		var one string
		one, rest, more = cutAtAnd(rest)
		c, err := compileCondition(one)
		if err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	return list, nil
}

// cutAtAnd cuts at the first "and" that is outside quotes and is followed by a field rule.
func cutAtAnd(text string) (before, after string, more bool) {
	for i := 0; i < len(text); i++ {
		if rest, ok := strings.CutPrefix(text[i:], andSeparator); ok && startsWithRule(rest) {
			return text[:i], rest, true
		}
		if text[i] == '"' {
			if quoted, err := strconv.QuotedPrefix(text[i:]); err == nil {
				i += len(quoted) - 1
			}
		}
	}
	return text, "", false
}

func startsWithRule(text string) bool {
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "header:") || strings.HasPrefix(text, "body:") {
		return true
	}
	word, rest, _ := strings.Cut(text, " ")
	for _, operator := range []string{"==", "!="} {
		bare, _, noSpace := strings.Cut(word, operator)
		if _, err := compileField(bare); err == nil && (noSpace || strings.HasPrefix(strings.TrimSpace(rest), operator)) {
			return true
		}
	}
	return false
}

func compileCondition(text string) (condition, error) {
	left, right, ok := cutOutsideQuotes(text, "==")
	var c condition
	if other, unequal, found := cutOutsideQuotes(text, "!="); found && (!ok || len(other) < len(left)) {
		c.negated, left, right, ok = true, other, unequal, true
	}
	if !ok {
		return condition{}, fmt.Errorf("%s is not a condition; %s", Quote(text), conditionHint)
	}
	var err error
	if c.left, err = compileField(strings.TrimSpace(left)); err != nil {
		return condition{}, err
	}
	right = strings.TrimSpace(right)
	if strings.HasPrefix(right, `"`) {
		if right, err = strconv.Unquote(right); err != nil {
			return condition{}, fmt.Errorf("%s: the quotes do not close; %s", Quote(text), conditionHint)
		}
	}
	if right == "" {
		return condition{}, fmt.Errorf("%s has no value to compare with; %s", Quote(text), conditionHint)
	}
	c.right = right
	return c, nil
}

// Match reports whether a message meets all conditions. It stops at the first condition that is
// false. Before that, a body that cannot be parsed is an error.
func (list Conditions) Match(m *Input) (bool, error) {
	for _, c := range list {
		if matched, err := c.matches(m); err != nil || !matched {
			return false, err
		}
	}
	return true, nil
}

// matches treats a missing field as different from every value.
func (c condition) matches(m *Input) (bool, error) {
	value, err := c.left.Find(m)
	if errors.Is(err, errAbsent) {
		return c.negated, nil
	}
	if err != nil {
		return false, err
	}
	return (value == c.right) != c.negated, nil
}

// WithoutBody returns the conditions on the headers, the key and the topic, which all events of a message share.
func (list Conditions) WithoutBody() Conditions {
	return slices.DeleteFunc(slices.Clone(list), func(c condition) bool { return c.left.source == fromBody || c.left.source == fromPath })
}
