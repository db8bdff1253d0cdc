package fieldrule

import (
	"compress/gzip"
	"compress/zlib"
	"encoding/base64"
	"io"
	"slices"
	"strings"
	"testing"
)

const (
	someUUID   = "0b9f6c1e-52d7-4c0a-9a53-7d1e0c2f8b64"
	pickledJob = "\x80\x05\x95A\x00\x00\x00\x00\x00\x00\x00(\x8c\x0ajobs.label\x94N\x8c$" + someUUID + "\x94\x85\x94}\x94\x8c\x08event_id\x94\x8c\x08ev_12345\x94st\x94."
	jobInBytes = "\n\x0blabel:print\x12\x0b{\"order\":7}\x1a$" + someUUID + "2\x07default"
)

func compressed[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var packed strings.Builder
	w := newWriter(&packed)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return packed.String()
}

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func packedCases() []struct{ body, rule, want string } {
	return []struct{ body, rule, want string }{
		{compressed(gzip.NewWriter, `{"order":7}`), "body:$.order", "7"},
		{compressed(gzip.NewWriter, `{"order":7}`)[:12], "body:$.order", ""},
		{`{"a":"` + inBase64(compressed(zlib.NewWriter, `[[7],{}]`)) + `"}`, "body:$.a[0][0]", "7"},
		{`{"a":"` + inBase64(`{"order":7}`) + `"}`, "body:$.a", inBase64(`{"order":7}`)},
		{compressed(zlib.NewWriter, pickledJob), "body:$._uuid1", someUUID},
		{inBase64(pickledJob), "body:$.event_id", "ev_12345"},
		{pickledJob, "body:$._name", "jobs.label"},
		{jobInBytes, "body:$.order", "7"},
		{jobInBytes, "body:$._uuid1", someUUID},
		{"\x91\xa9ord_12345", "body:$._id1", "ord_12345"},
		{`A mail about {"order":7}`, "body:$.order", ""},
	}
}

func TestAPathGoesIntoPackedBytes(t *testing.T) {
	for _, c := range packedCases() {
		rule, _ := Compile(c.rule)
		m := Message{Body: []byte(c.body)}
		got, err := rule.FindValue(&Input{Message: m})
		isListed := slices.ContainsFunc(List(m), func(f Field) bool { return f.Rule == c.rule && f.Value == c.want })
		if got != c.want || isListed != (c.want != "") {
			t.Errorf("%s of %q is %q (%v), want %q; the fields are %q", c.rule, c.body, got, err, c.want, List(m))
		}
	}
}

// An event that a condition wrongly excludes would count as lost.
func TestOnlyJSONCanShowThatAFieldIsMissing(t *testing.T) {
	when, _ := CompileConditions("body:$.type == placed")
	for body, wantsError := range map[string]bool{pickledJob: true, jobInBytes: false} {
		if matches, err := when.Match(&Input{Message: Message{Body: []byte(body)}}); matches || (err != nil) != wantsError {
			t.Errorf("%q gives %v and the error %v", body, matches, err)
		}
	}
}

func TestTheValuesOfAMessageShareOneLimit(t *testing.T) {
	large := `"` + inBase64(compressed(gzip.NewWriter, `{"order":7}`+strings.Repeat(" ", maxPackedBytes/2))) + `"`
	fields := slices.DeleteFunc(List(Message{Body: []byte("[" + large + "," + large + "]")}), func(f Field) bool { return f.Name != "order" })
	if len(fields) != 1 {
		t.Errorf("want only the first value unpacked, got %q", fields)
	}
}

func FuzzUnpack(f *testing.F) {
	for _, c := range packedCases() {
		f.Add([]byte(c.body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		m := Message{Body: body}
		if parseJSONLines(body) != nil { // a rule reads each line by itself
			return
		}
		for _, field := range List(m) {
			if rule, err := Compile(field.Rule); err == nil && strings.TrimSpace(field.Rule) == field.Rule {
				if got, err := rule.FindValue(&Input{Message: m}); got != field.Value {
					t.Errorf("%s is listed as %q, and finds %q (%v)", field.Rule, field.Value, got, err)
				}
			}
		}
	})
}
