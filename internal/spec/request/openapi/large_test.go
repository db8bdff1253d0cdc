package openapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"go.yaml.in/yaml/v4"
)

// resourcePaths and resourceSchema describe the resource NTH as a generator does. It refers to the resource NEXT, and so in the end to itself.
const (
	resourcePaths = `  /v1/thingsNTH:
    post:
      operationId: createThingNTH
      description: |
        Creates a thing. It's visible to [its owner](#owners) at once, and to the others after a review.
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ThingNTH'
      responses:
        '201':
          description: The thing was created.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ThingNTH'
  /v1/thingsNTH/{id}:
    patch:
      parameters:
        - name: id
          in: path
          required: true
      requestBody:
        content:
          application/json:
            schema:
              properties:
                changes:
                  type: array
                  items:
                    properties:
FIELDS`
	resourceSchema = `    ThingNTH:
      required: [field0]
      properties:
        parent:
          $ref: '#/components/schemas/ThingNEXT'
FIELDS`
	resourceField = "%[1]sfield%[2]d:\n%[1]s  type: string\n%[1]s  maxLength: 255\n%[1]s  description: A text that the owner has chosen.\n"
)

// largeDocument returns a document with two routes for each resource. Its JSON has no white space.
func largeDocument(tb testing.TB, format string, resourceCount int) []byte {
	repeat := func(text string, indent int) string {
		fields, separator := "", ""
		for n := range 12 {
			fields += fmt.Sprintf(resourceField, strings.Repeat(" ", indent), n)
		}
		if text = strings.Replace(text, "FIELDS", fields, 1); format == "json" {
			var tree any
			if err := yaml.Unmarshal([]byte(text), &tree); err != nil {
				tb.Fatal(err)
			}
			object, _ := json.Marshal(tree) // all keys are texts
			text, separator = string(object[1:len(object)-1]), ","
		}
		var parts []string
		for n := range resourceCount {
			parts = append(parts, strings.NewReplacer("NTH", fmt.Sprint(n), "NEXT", fmt.Sprint((n+1)%resourceCount)).Replace(text))
		}
		return strings.Join(parts, separator)
	}
	frame := "components:\n  schemas:\n%spaths:\n%sopenapi: 3.0.3\n"
	if format == "json" {
		frame = `{"components":{"schemas":{%s}},"paths":{%s},"openapi":"3.0.3"}`
	}
	return fmt.Appendf(nil, frame, repeat(resourceSchema, 8), repeat(resourcePaths, 22))
}

func readLarge(tb testing.TB, text []byte, resourceCount int) {
	d, err := Read(fstest.MapFS{"api": {Data: text}}, "api")
	if err != nil || len(d.Routes) != 2*resourceCount {
		tb.Fatalf("got %d routes and %v", len(d.Routes), err)
	}
	if got := d.Routes[0].Request("", Choice{Style: OnlyRequired, Fill: fillNothing}).Body; got != `{"field0":"sample1"}` {
		tb.Errorf("got %s", got)
	}
}

func TestADocumentMayHaveMegabytesAndOverAThousandPaths(t *testing.T) {
	for _, format := range []string{"json", "yaml"} {
		readLarge(t, largeDocument(t, format, 600), 600)
	}
}

func BenchmarkRead15MB(b *testing.B) {
	for _, format := range []string{"json", "yaml"} {
		b.Run(format, func(b *testing.B) {
			count := 100 * 15 << 20 / len(largeDocument(b, format, 100))
			text := largeDocument(b, format, count)
			b.ReportAllocs()
			for b.Loop() {
				readLarge(b, text, count)
			}
			b.ReportMetric(float64(len(text))/1e6, "MB")
		})
	}
}
