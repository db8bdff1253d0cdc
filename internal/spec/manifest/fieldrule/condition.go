package fieldrule

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A condition compares one field of a message with a fixed value.
type condition struct {
	fieldRule     Rule
	isNegated     bool
	comparedValue string // empty if any value meets the condition
}

// Conditions is the compiled form of the manifest's `event.when`. A message matches if it meets all conditions.
type Conditions []condition

const (
	conditionSyntaxHint = `write RULE == VALUE or RULE != VALUE, such as body:$.type == OrderPlaced, and " and " between several`
	andSeparator        = " and "
)

// CompileConditions parses comparisons that are joined by "and". An "and" that is not followed by a comparison is
// part of the preceding value, as in `body:$.dish == fish and chips`.
func CompileConditions(text string) (Conditions, error) { return compileEach(text, compileCondition) }

// CompileResponseConditions parses the conditions for a response. A rule without a comparison asks for any value.
func CompileResponseConditions(text string) (Conditions, error) {
	return compileEach(text, func(one string) (c condition, err error) {
		if strings.Contains(one, "==") || strings.Contains(one, "!=") {
			c, err = compileCondition(one)
		} else {
			c.fieldRule, err = Compile(strings.TrimSpace(one))
		}
		if err == nil {
			_, err = CompileForResponse(c.fieldRule.originalText)
		}
		return c, err
	})
}

func compileEach(text string, compile func(string) (condition, error)) (Conditions, error) {
	var list Conditions
	for rest, more := text, true; more; {
		var one string
		one, rest, more = cutAtAndKeyword(rest)
		c, err := compile(one)
		if err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	return list, nil
}

// cutAtAndKeyword cuts at the first "and" that is outside quotes and is followed by a field rule.
func cutAtAndKeyword(text string) (before, after string, more bool) {
	for i := 0; i < len(text); i++ {
		if rest, ok := strings.CutPrefix(text[i:], andSeparator); ok && startsWithFieldRule(rest) {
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

func startsWithFieldRule(text string) bool {
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "header:") || strings.HasPrefix(text, "body:") {
		return true
	}
	word, rest, _ := strings.Cut(text, " ")
	for _, operator := range []string{"==", "!=", "~ "} {
		bare, _, noSpace := strings.Cut(word, operator)
		if _, err := compileFieldSelector(bare); err == nil && (noSpace || strings.HasPrefix(strings.TrimSpace(rest), operator)) {
			return true
		}
	}
	return false
}

func compileCondition(text string) (condition, error) {
	left, right, ok := cutOutsideQuotes(text, "==")
	var c condition
	if other, unequal, found := cutOutsideQuotes(text, "!="); found && (!ok || len(other) < len(left)) {
		c.isNegated, left, right, ok = true, other, unequal, true
	}
	if !ok {
		return condition{}, fmt.Errorf("%s is not a condition; %s", QuoteTruncated(text), conditionSyntaxHint)
	}
	var err error
	if c.fieldRule, err = Compile(strings.TrimSpace(left)); err != nil {
		return condition{}, err
	}
	right = strings.TrimSpace(right)
	if strings.HasPrefix(right, `"`) {
		if right, err = strconv.Unquote(right); err != nil {
			return condition{}, fmt.Errorf("%s: the quotes do not close; %s", QuoteTruncated(text), conditionSyntaxHint)
		}
	}
	if right == "" {
		return condition{}, fmt.Errorf("%s has no value to compare with; %s", QuoteTruncated(text), conditionSyntaxHint)
	}
	c.comparedValue = right
	return c, nil
}

// Match reports whether a message meets all conditions. It stops at the first condition that is false. It returns
// an error if a condition that it evaluates needs the body, and the body is not valid JSON.
func (list Conditions) Match(m *Input) (bool, error) {
	for _, c := range list {
		if matched, err := c.matches(m); err != nil || !matched {
			return false, err
		}
	}
	return true, nil
}

// matches reports whether the input meets the condition. A missing field is not equal to any value.
func (c condition) matches(m *Input) (bool, error) {
	value, err := c.fieldRule.FindValue(m)
	if errors.Is(err, errFieldMissing) {
		return c.isNegated, nil
	}
	if err != nil {
		return false, err
	}
	return c.comparedValue == "" || (value == c.comparedValue) != c.isNegated, nil
}

// WithoutBodyConditions returns only the conditions on the headers, the key and the topic. These fields are the
// same for all events in one message.
func (list Conditions) WithoutBodyConditions() Conditions {
	return slices.DeleteFunc(slices.Clone(list), func(c condition) bool {
		return c.fieldRule.messagePart == sourceWholeBody || c.fieldRule.messagePart == sourceJSONPath
	})
}
