package fieldrule

import (
	"fmt"
	"strings"
	"testing"
)

func TestJoinedRules(t *testing.T) {
	message := Message{Key: "17", Topic: "a  b", Header: map[string][]string{"type": {"Placed"}}, Body: []byte(`{"a + b": "x", "n": 2}`)}
	for rule, want := range map[string]string{
		"key":                             "17",
		"key + header:type + body:$.n":    "17+Placed+2",
		`body:$["a + b"] + key`:           "x+17",
		"header:type ~ ^(.) + key ~ (.)$": "P+7",
		"topic ~ a + (b)":                 "b",
		"topic ~ a + (b) + key":           "b+17",
		"key + header:version":            "looked for header:version",
		"key + type":                      `"type" is not a field rule`,
		"key + ":                          `"" is not a field rule`,
	} {
		got := ""
		compiled, err := CompileJoined(rule)
		if err == nil {
			got, err = compiled.FindValue(&Input{Message: message})
		}
		if got != want && !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%s gives %q, %v; want %q", rule, got, err, want)
		}
	}
}

func FuzzCompileJoined(f *testing.F) {
	f.Add(`key + body:$["a + b"] ~ a + (b) + topic`)
	f.Fuzz(func(t *testing.T, text string) {
		rule, err := CompileJoined(text)
		if err != nil {
			return
		}
		if value, err := rule.FindValue(&Input{Message: Message{Key: "k", Topic: "t", Body: []byte(`{"a": 1}`)}}); err == nil && value == "" {
			t.Errorf("%q finds an empty value", text)
		}
	})
}
