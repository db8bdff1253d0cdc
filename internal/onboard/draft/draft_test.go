package draft_test

import (
	"flag"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func shop() manifest.Manifest {
	return manifest.Manifest{
		Name:   "shop",
		Schema: manifest.Schema{ByApp: true},
		App: manifest.App{
			Process: manifest.Process{Start: []string{"./shop", "--port", "{{.Port}}"}, Ready: manifest.Ready{Get: "/health"}},
			Place:   []manifest.Request{{HTTP: "POST /orders", Body: `{"note":"{{.Order}}"}`}},
		},
		Relay:     manifest.Relay{InApp: true},
		Committed: "SELECT note FROM orders",
		Event:     manifest.EventRules{Order: "body:$.note", ID: "body:$.id"},
	}
}

func TestRenderShowsNotesAndWhatIsMissing(t *testing.T) {
	d := draft.Draft{Manifest: shop(), Missing: map[draft.Key]string{
		"event.id": "no value stayed the same", "app.env.API.KEY": "set it", "consumer.applied": "no row was added", "later": "a key of no manifest",
	}}
	d.Manifest.Event.ID = ""
	d.Manifest.Drain = manifest.Target{}.WithDefaults().Drain
	d.Note("app.place", "an earlier note")
	d.Note("app.place", "The field %s carries the order.", "note")
	d.Note("drain", "The relay does not poll.")
	d.Note("app.dir", "This key is not set.")
	const want = `# yaml-language-server: $schema=outboxtest.schema.json
# outboxtest init wrote this manifest. The comment above a key says what it saw.
# Check the manifest:   outboxtest doctor shop.yaml
# Test the service:     outboxtest run shop.yaml

name: shop

schema: by app

app:
  start: [./shop, --port, '{{.Port}}']
  # env:
    # API.KEY: NOT SEEN: set it
  ready: GET /health
  # The field note carries the order.
  place:
    http: POST /orders
    body: '{"note":"{{.Order}}"}'

relay: app

# consumer:
  # applied: NOT SEEN: no row was added

committed: SELECT note FROM orders

event:
  order: 'body:$.note'
  # id: NOT SEEN: no value stayed the same

# The relay does not poll.

# later: NOT SEEN: a key of no manifest
`
	for range 2 { // rendering must leave the draft as it is
		if got := string(d.Render("shop.yaml")); got != want {
			t.Fatalf("got:\n%s\nwant:\n%s", got, want)
		}
	}
}

func checkRoundTrip(t rapid.TB, d draft.Draft, fileName string) {
	text := d.Render(fileName)
	got, err := manifest.Parse("draft", text, fstest.MapFS{"a.sql": {}}, nil)
	if want := (manifest.Target{Manifest: d.Manifest}).WithDefaults(); err != nil || !reflect.DeepEqual(got.Manifest, want.Manifest) {
		t.Fatalf("error: %v\ntext:\n%s\ngot  %+v\nwant %+v", err, text, got.Manifest, want.Manifest)
	}
}

// withText puts a user's text wherever a manifest takes any text.
func withText(m manifest.Manifest, text string) draft.Draft {
	template := manifest.Escape(strings.ReplaceAll(text, "\x00", ""))
	m.App.Start = append(m.App.Start, template, "last")
	m.App.Env = map[string]string{"A": template, "no": ""}
	m.App.Place[0].Body += " " + template
	m.Postgres.Settings = map[string]string{"application_name": text}
	d := draft.Draft{Manifest: m, Missing: map[draft.Key]string{"pending": text, draft.Key("app.env." + text): text, draft.Key(text): text}}
	for _, key := range []draft.Key{"name", "app.start", "app.env.A", "app.place", "app.place[1]", "app.place[0].http", "setup[0]", "build[0].run", "drain"} {
		d.Note(key, "%s", text)
	}
	return d
}

func TestARenderedManifestIsReadAsItWas(t *testing.T) {
	if flag.Lookup("rapid.seed").Value.String() == "0" {
		_ = flag.Set("rapid.seed", "36")
	}
	pieces := rapid.SampledFrom(strings.Split("a|null|~|true|1|0x1|1e3|.inf|-|--|---|...| |: |#| #|'|\"|\\|\n|\r|\t|[|]|{|}|,|&|*|!|%|@|`|<<|?|>|é|\u0085|\u2028|\ufeff|\x1b|😀|/|=", "|"))
	rapid.Check(t, func(t *rapid.T) {
		m := shop()
		for _, change := range []func(){
			func() { m.Schema = manifest.Schema{Files: []string{"a.sql"}, ByApp: true} },
			func() { m.Schema = manifest.Schema{Run: []string{"migrate", "up"}, Env: map[string]string{"N": "1"}} },
			func() { m.Build = []manifest.Command{{Run: []string{"make"}}, {Run: []string{"go"}, Dir: "."}} },
			func() { m.App.Ready, m.App.ReadyWithin = manifest.Ready{Log: `up \d+`}, 0.5 },
			func() { m.App.Place = append(m.App.Place, manifest.Request{HTTP: "GET /x", Accepted: []int{200, 404}}) },
			func() {
				m.Relay = manifest.Relay{Process: manifest.Process{Start: []string{"relay"}, Ready: manifest.Ready{Port: true}}}
			},
			func() {
				m.Broker = manifest.Broker{Kind: "rabbitmq", Topics: []string{"a"}, QueuesAs: map[string]manifest.Queue{"q": {}, "r": {Type: "quorum"}}}
			},
			func() {
				m.Setup = []manifest.SetupStep{{SQL: "SELECT 1"}, {Request: manifest.Request{HTTP: "POST /tenants"}}}
			},
			func() {
				m.Services = map[string]manifest.Service{"redis": {Process: manifest.Process{Start: []string{"redis-server"}}}}
			},
			func() { m.Drain, m.Limits.ExitsOnError = manifest.Drain{Seconds: 2.5}, true },
		} {
			if rapid.Bool().Draw(t, "change") {
				change()
			}
		}
		text := strings.Join(rapid.SliceOfN(pieces, 0, 5).Draw(t, "text"), "")
		checkRoundTrip(t, withText(m, text), text)
	})
}

func FuzzRender(f *testing.F) {
	for _, seed := range []string{"", "null", "a: b # c", "it's\n\tx", "- a", "a - b", `\"`, strings.Repeat("[", 200)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if utf8.ValidString(text) { // a YAML file can hold nothing else
			checkRoundTrip(t, withText(shop(), text), text)
		}
	})
}
