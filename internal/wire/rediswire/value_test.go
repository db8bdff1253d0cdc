package rediswire

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

type encodedValue struct {
	text  string
	value Value
}

// values generates every type of RESP2 and RESP3, with strings that look like the protocol itself.
func values(depth int) *rapid.Generator[encodedValue] {
	return rapid.Custom(func(t *rapid.T) encodedValue {
		blob := rapid.StringOf(rapid.RuneFrom([]rune("\r\n$*1-é\x00"))).Draw(t, "blob")
		sized := fmt.Sprintf("%d\r\n%s\r\n", len(blob), blob)
		choices := []encodedValue{
			{"$" + sized, Value{Kind: String, Text: blob}}, {"=" + sized, Value{Kind: String, Text: blob}}, {"!" + sized, Value{Kind: Error, Text: blob}},
			{"-ERR no\r\n", Value{Kind: Error, Text: "ERR no"}}, {text: "_\r\n"}, {text: "$-1\r\n"}, {text: "*-1\r\n"},
		}
		for _, line := range []string{"+OK", ":-7", ",1.5", "(99999999999999999999", "#t"} {
			choices = append(choices, encodedValue{line + "\r\n", Value{Kind: Scalar, Text: line[1:]}})
		}
		if depth > 0 && rapid.Bool().Draw(t, "is nested") {
			choices = aggregatesOf(rapid.SliceOfN(values(depth-1), 0, 4).Draw(t, "items"))
		}
		return rapid.SampledFrom(choices).Draw(t, "value")
	})
}

func aggregatesOf(items []encodedValue) []encodedValue {
	text, list := "\r\n", Value{Kind: List}
	for _, item := range items {
		text, list.Items = text+item.text, append(list.Items, item.value)
	}
	n := len(items)
	all := []encodedValue{{fmt.Sprint("*", n, text), list}, {fmt.Sprint("~", n, text), list}, {fmt.Sprint(">", n, text), Value{Kind: Push, Items: list.Items}}}
	if n%2 == 0 {
		all = append(all, encodedValue{fmt.Sprint("%", n/2, text), list}, encodedValue{text: fmt.Sprint("|", n/2, text, "_\r\n")})
	}
	return all
}

func TestAValueIsReadWholeOrNotAtAll(t *testing.T) {
	for seed := range 1000 {
		want := values(3).Example(seed)
		if got, n, err := parse(frame.FromServer, []byte(want.text+"+NEXT\r\n")); err != nil || n != len(want.text) || !reflect.DeepEqual(got, want.value) {
			t.Fatalf("seed %d: %q gives %+v of %d bytes: %v", seed, want.text, got, n, err)
		}
		for cut := range len(want.text) {
			if n, err := New(nil).Split(frame.FromServer, []byte(want.text[:cut])); n != 0 || err != nil {
				t.Fatalf("seed %d: the start %q gives %d, %v", seed, want.text[:cut], n, err)
			}
		}
	}
}

func TestTheSizeLimitIsExact(t *testing.T) {
	overhead := len(Command{"SET", strings.Repeat("x", MaxFrameBytes)}.Encode()) - MaxFrameBytes
	for extra, want := range map[int]error{0: nil, 1: errTooLarge, MaxFrameBytes: errTooLarge} {
		if _, err := New(nil).Split(frame.FromClient, Command{"SET", strings.Repeat("x", MaxFrameBytes-overhead+extra)}.Encode()); !errors.Is(err, want) {
			t.Errorf("%d bytes above the limit: %v", extra, err)
		}
	}
}

func TestWhatIsNoRESPIsAnError(t *testing.T) {
	for _, text := range []string{"\x16\x03\x01", "*x\r\n", "*-2\r\n", "*1\r\n$1\r\nab\r\n", "*1\r\n?", "*99999999999\r\n", strings.Repeat("*1\r\n", MaxDepth+1)} {
		if n, err := New(nil).Split(frame.FromClient, []byte(text)); err == nil {
			t.Errorf("%q gives %d", text, n)
		}
	}
}
