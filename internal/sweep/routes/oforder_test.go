package routes

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestRoutesJudgeWhatAManifestHasNoQueryFor(t *testing.T) {
	const (
		app     = "app: {start: [./shop], place: {http: 'POST /orders/{{.Order}}', id: 'body:$.id'}}\n"
		unnamed = "app: {start: [./shop], place: {http: 'POST /orders/{{.Order}}'}}\n"
		queries = "committed: SELECT ref, id FROM orders\nevent: {order: body, id: body}\n"
		pay     = "operations: {pay: {request: {http: 'POST /pay/{{.ID}}'}}}\n"
	)
	for text, want := range map[string]string{
		app + queries: "order true, operations 0, []",
		app:           "order false, operations 0, [POST /orders/sample1]",
		app + queries + "consumer: {start: [./worker]}\n": "order true, operations 0, [POST /orders/sample1]",
		app + queries + pay:                     "order true, operations 0, [POST /orders/sample1 POST /orders/sample2 POST /pay/{{.Saved.idOfOrder}}]",
		unnamed + queries + pay:                 "app.place has no key id",
		app + "event: {when: topic == a}\n":     "event.when needs them",
		"app: {start: [./shop], stdio: true}\n": "order false, operations 0, [the command place]",
	} {
		given, err := manifest.Parse("m.yaml", []byte("name: shop\nrelay: app\n"+text), fstest.MapFS{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		converted, note, err := OfOrder(given)
		var names []string
		for _, r := range cmp.Or(converted.Requests, &manifest.Requests{}).Send {
			names = append(names, r.Name())
		}
		got := fmt.Sprintf("order %t, operations %d, %v %v", !manifest.HasOnlyRoutes(converted.Manifest), len(converted.Operations), names, err)
		if !strings.Contains(got, want) || (note == "") != (len(names) == 0) {
			t.Errorf("%s: got %s with the note %q, want %s", text, got, note, want)
		}
	}
}
