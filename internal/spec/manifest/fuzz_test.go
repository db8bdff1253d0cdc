package manifest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// FuzzParse: any text is either taken, and then sound by Validate too, or
// refused with problems that have a place in it and a text.
func FuzzParse(f *testing.F) {
	f.Add(sound)
	for _, r := range slices.Concat(refusals, keyRefusals, containerRefusals) {
		f.Add(strings.Replace(sound, r.old, r.new, 1))
	}
	for _, form := range forms() {
		f.Add(strings.Replace(sound, form.old, form.new, 1))
	}
	f.Add("name: &a [*a]\n")
	f.Add("<<: {name: x}\n? [a]\n: b\n")
	files := fstest.MapFS{"schema.sql": {Data: []byte("-- empty")}}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "range") {
			return // a template may count as far as it likes
		}
		target, err := Parse("m.yaml", []byte(text), fs.FS(files), nil)
		if err == nil {
			if err := target.Validate(); err != nil {
				t.Errorf("taken and then found wrong: %v", err)
			}
			if _, err := CompileEvent(target.Event); err != nil && target.Handlers == nil && len(MissingQueries(target.Manifest)) == 0 {
				t.Errorf("taken with bad rules: %v", err)
			}
			for _, r := range slices.Concat(target.App.Place, target.App.AbortBy) {
				if _, err := CompileSave(r); err != nil {
					t.Errorf("taken with bad rules: %v", err)
				}
			}
			return
		}
		var problems Problems
		if !errors.As(err, &problems) {
			t.Fatalf("the error is a %T: %v", err, err)
		}
		for _, p := range problems {
			if p.Line < 1 || p.Column < 1 || p.Text == "" {
				t.Errorf("a problem without a place or a text: %+v", p)
			}
		}
	})
}

// FuzzEvents: rules that are taken read any message without a panic, say of each
// event what they found or what was wrong, and find nothing empty.
func FuzzEvents(f *testing.F) {
	f.Add("body:$.order", "header:id", "", "", "orders.o1", "h", `{"order":"o1"}`)
	f.Add(`topic ~ ^orders\.(.+)$`, "body:$.id", "body:$.events", `body:$.type == a and header:id != "x"`, "orders.o1", "h", `{"events":[{"type":"a","id":1}]}`)
	f.Add("body", "key ~ (o.)", "body:$", "topic != t and body == o1", "o1", "", `["o1",{"a":"[1]"}]`)
	f.Fuzz(func(t *testing.T, order, id, each, when, topic, header, body string) {
		reader, err := CompileEvent(EventRules{Order: order, ID: id, Each: each, When: when, Key: "key", Sequence: order})
		if err != nil {
			return
		}
		for _, e := range reader.Events(Message{Topic: topic, Key: topic, Header: map[string][]string{"id": {header}}, Body: []byte(body)}) {
			whole := e.Order != "" && e.ID != "" && e.Key != "" && e.Sequence != ""
			switch {
			case e.Err == nil && (!whole || !e.Event):
				t.Errorf("read with nothing in it: %+v", e)
			case e.Err != nil && whole:
				t.Errorf("all is there and still: %v", e.Err)
			case e.Err != nil && len(e.Err.Error()) > 8*(len(order)+len(id)+len(each)+len(when)+1000):
				t.Errorf("an error of %d bytes", len(e.Err.Error()))
			}
		}
	})
}

// FuzzCompose: any compose file is either taken, and the target then sound, or refused
// with a place in the manifest.
func FuzzCompose(f *testing.F) {
	f.Add(shopFile)
	f.Add("services: {shop: {image: a, ports: [{target: 1}, 2-3], volumes: [{type: bind}, a], networks: {a: {aliases: b}}, environment: [A, B=c]}}")
	f.Add("services: {shop: {build: ., env_file: {a: b}, secrets: [a], command: [1, {a: b}]}}")
	f.Fuzz(func(t *testing.T, text string) {
		dir := t.TempDir()
		for name, text := range map[string]string{"compose.yml": text, "outbox.yaml": strings.Replace(sound, "{start: [./relay]", "{compose: compose.yml, service: shop", 1), "schema.sql": ""} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		target, err := Load(filepath.Join(dir, "outbox.yaml"))
		if err == nil {
			err = target.Validate()
		} else if strings.Contains(err.Error(), "outbox.yaml:8:") {
			err = nil
		}
		if err != nil {
			t.Error(err)
		}
	})
}
