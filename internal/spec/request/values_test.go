package request

import (
	"fmt"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func mustParse(t *testing.T, text string) manifest.Request {
	t.Helper()
	parsed, err := Parse(text, Options{HasEarlierAnswers: true})
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Request
}

func TestValuesLeaveTemplatesAlone(t *testing.T) {
	var got []string
	for _, v := range Values(mustParse(t, `curl "localhost/a/$ID/b%20c?x=1" -H "Authorization: Bearer abc" -d '{"ids":[7],"note":"two words","n":$N}'`)) {
		got = append(got, fmt.Sprint(v.Name, "=", v.Text))
	}
	if want := []string{"=a", "{{.Saved.ID}}=b c", "x=1", "ids=7", "Authorization=abc"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
