package incident

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

const goodFile = `version: 1
name: my-story
story: Something happens.
variants:
  - name: one
    workload:
      - place: {order: o1}
    faults:
      - at: first-publish
        do: kill publisher
    segments:
      - workload: [{overlap: [{order: o2}, {order: o3}], open: 2s}]
        faults:
          - {at: at-rest, do: restart postgres}
          - at: relay.0/postgres "commit" #2 before
            do: cut
`

func mustParse(t testing.TB, text string) Incident {
	t.Helper()
	in, err := Parse("story.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return in
}

func TestAMistakeNamesItsLineAndItsFix(t *testing.T) {
	mustParse(t, goodFile)
	for _, c := range []struct{ good, bad, want string }{
		{goodFile, "", `:1:1: the file is empty; docs/guides/incidents.md`},
		{"version: 1", "version: 2", `:1:10: version: .*write version: 1`},
		{"my-story", "My Story", `:2:7: name: "My Story" is not a name; write`},
		{"story: Something happens.", "", `:1:1: story: it is missing`},
		{"story:", "warns_unless: survives-poler\nstory:", `:3:15: warns_unless: .*did you mean "survives-pooler"`},
		{"  - name: one", "  - name: one\n    workload: [{place: {order: a}}]\n  - name: one", `:7:11: variants\[1\].name: an earlier variant`},
		{"  - name: one", "  - workload: [{place: {order: a}}]\n  - name: one", `:5:\d+: variants\[0\].name: "" is not a name`},
		{"  - name: one", "  - pooler: [relais]", `:5:\d+: variants\[0\]: pooler: "relais" .*did you mean "relay"`},
		{"kill publisher", "kill consumers", `:9:\d+: .*do: "consumers" is neither a role nor an instance; did you mean "consumer"`},
		{"  - name: one", "  - sequences: many", `:5:16: .*write a whole number`},
		{"{order: o1}", "{order: o 1}", `:7:\d+: variants\[0\].workload\[0\]: .*letters, digits and dashes`},
		{"first-publish", "first-publsh", `:9:\d+: variants\[0\].faults\[0\]: at: .*did you mean "first-publish"`},
		{"first-publish", "first-publish during", `:9:\d+: .*the moment is before, unanswered or after`},
		{"do: kill publisher", "doo: kill", `:10:9: .*did you mean "do"`},
		{"kill publisher", "cut publisher", `:9:\d+: .*names no server`},
		{"kill publisher", "refuse", `:9:\d+: .*refuse needs with`},
		{"first-publish\n        do: kill publisher", "first-mark\n        do: refuse\n        with: nack", `:9:\d+: .*not the SQLSTATE`},
		{"kill publisher", "refuse\n        with: nakc", `:9:\d+: variants\[0\].faults\[0\]: with: no broker .*did you mean "nack"`},
		{"kill publisher", "refuse\n        with: 40P01", `:9:\d+: .*no broker refuses a publish with "40P01"`},
		{"kill publisher", "refuse\n        with: blocked\n        for: the connection", `:9:\d+: .*blocked must end`},
		{"open: 2s", "open: 2", `:12:\d+: .*write a time, such as 5s`},
		{"at-rest", "at-rest after", `:14:\d+: variants\[0\].segments\[0\].faults\[0\]: at: at-rest has no moments`},
		{"do: restart postgres", "do: refuse, with: each", `:14:\d+: .*each needs an anchor that names a request`},
		{"{at: at-rest, do: restart postgres}", "{at: each-call, do: cut}\n          - {at: claim-commit, do: cut}", `:15:\d+: .*use only one of them`},
	} {
		_, err := Parse("story.yaml", []byte(strings.Replace(goodFile, c.good, c.bad, 1)))
		if err == nil || !regexp.MustCompile(`^story\.yaml`+c.want).MatchString(err.Error()) {
			t.Errorf("%q: got %v, want %s", c.bad, err, c.want)
		}
	}
}

func TestAliasesOfAliasesAreRefused(t *testing.T) {
	text := "version: 1\nvariants:\n  - workload:\n      - &s0 {place: {order: o1}}\n"
	for i := range 40 {
		text += fmt.Sprintf("      - &s%d {together: [*s%d, *s%[2]d]}\n", i+1, i)
	}
	if _, err := Parse("story.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), "aliases") {
		t.Errorf("got %v", err)
	}
}

func TestAFolderIsReadAsPeopleSaveIt(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	wantError := func(path, want string) {
		t.Helper()
		if _, err := Load(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	wantError(filepath.Join(dir, "none"), "there is no folder")
	write("README.md", "# Post-mortems")
	write("._a.yaml", "\x00\x05")
	wantError(dir, "has no incident")

	fromWindows := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(goodFile, "\n", "\r\n"))) {
		fromWindows = append(fromWindows, byte(unit), byte(unit>>8))
	}
	write("a.yaml", string(fromWindows))
	write("b.YML", "\ufeff---\n"+strings.Replace(goodFile, "my-story", "other", 1))
	if list, err := Load(dir); err != nil || len(list) != 2 || list[0].Variants[0].Segments[0].Faults[1].At != `relay.0/postgres "commit" #2 before` {
		t.Errorf("got %+v, %v", list, err)
	}
	if list, err := Load(filepath.Join(dir, "b.YML")); err != nil || list[0].Name != "other" {
		t.Errorf("one file: got %+v, %v", list, err)
	}
	write("c.yaml", goodFile)
	wantError(dir, "a.yaml has the name my-story too")
}

func TestANameMakesOnlyItsOwnChoiceCount(t *testing.T) {
	for names, want := range map[string][]string{
		"pooler/app":                {"pooler/app"},
		"poison":                    {"poison"},
		"failover":                  {"failover/at-rest", "failover/at-work", "failover/losing-slots survives-lost-slots", "failover/losing-unread-slots survives-lost-slots", "failover/lagging survives-lagging-standby"},
		"failover/lagging,downtime": {"failover/lagging", "downtime/consumer", "downtime/relay"},
	} {
		selected, err := LoadSelected("", strings.Split(names, ","))
		var got []string
		for _, in := range selected {
			for _, v := range in.Variants {
				got = append(got, strings.TrimSpace(in.FullName(v)+" "+in.ClaimFor(v)))
			}
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v", names, got, err)
		}
	}
	for name, want := range map[string]string{"falover": `did you mean "failover"`, "failover/lag": "known: failover/at-rest,", "": "known: errors, postgres-restart,"} {
		if _, err := LoadSelected("", []string{name}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", name, err)
		}
	}
}

// Whatever Parse accepts can be fitted to a target, and gives scenarios that a file can hold.
func FuzzParse(f *testing.F) {
	f.Add([]byte(goodFile))
	paths, _ := fs.Glob(stories, "stories/*")
	for _, path := range paths {
		text, _ := stories.ReadFile(path)
		f.Add(text)
	}
	target := recordedTarget(f, "polling")
	f.Fuzz(func(t *testing.T, text []byte) {
		in, err := Parse("story.yaml", text)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "story.yaml:") {
				t.Errorf("the error does not name the file: %v", err)
			}
			return
		}
		for _, v := range in.Variants {
			for _, c := range in.Fit(v, target) {
				checkSaved(t, c)
			}
		}
	})
}
