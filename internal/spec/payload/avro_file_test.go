package payload

import (
	"strings"
	"testing"
)

const (
	avroItem      = `{"type":"record","name":"Item","namespace":"shop","fields":[{"name":"sku","type":"string"}]}`
	avroPlaced    = `{"type":"record","name":"Placed","namespace":"shop","fields":[{"name":"item","type":["null","shop.Item"]},{"name":"order","type":"string"}]}`
	avroCancelled = `{"type":"record","name":"Cancelled","fields":[{"name":"why","type":"string"}]}`
)

func TestAvroFilesAsTeamsWriteThem(t *testing.T) {
	list := func(types ...string) string { return "[" + strings.Join(types, ",\n") + "]" }
	placed := avroLong(0) + avroText("o1") // as a union, these bytes are an Item
	for name, c := range map[string]struct{ file, typeName, body, want string }{
		"comments":             {"/* a\n\"b */" + avroItem + " // c", "", avroText("a"), `{"sku":"a"}`},
		"slashes in a string":  {`{"type":"enum","name":"E","doc":"\" http://a /*","symbols":["A"]} /**/`, "", avroLong(0), `"A"`},
		"an open comment":      {avroItem + "/*", "", "", "is no Avro schema"},
		"a list of types":      {list(avroItem, avroPlaced), "", placed, `{"item":null,"order":"o1"}`},
		"that list as a union": {list(avroItem, avroPlaced), "", avroLong(1) + placed, `{"item":null,"order":"o1"}`},
		"a union of events":    {list(avroItem, avroCancelled), "", placed, `{"sku":"o1"}`},
		"a union with null":    {list(`"null"`, avroItem), "", avroLong(1) + avroText("a"), `{"sku":"a"}`},
		"a named type":         {list(avroItem, avroPlaced, avroCancelled), "shop.Placed", placed, `{"item":null,"order":"o1"}`},
		"a short name":         {list(avroItem, avroPlaced), "Item", avroText("a"), `{"sku":"a"}`},
		"a wrong name":         {list(avroItem, avroCancelled), "Placed", "", "one of [shop.Item, Cancelled]"},
		"another type's data":  {list(avroItem, avroPlaced), "", placed + "x", "ends after 4 of its 5 bytes"},
	} {
		var got []byte
		schemas, err := parseAvroSchemas(c.file, c.typeName)
		if err == nil {
			got, err = schemas.toJSON([]byte(c.body))
		}
		if string(got) != c.want && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %s, %v; want %s", name, got, err, c.want)
		}
	}
}

func FuzzAvroFile(f *testing.F) {
	f.Add("// a\n["+avroItem+", /* b */"+avroPlaced+"]", "Item")
	f.Fuzz(func(t *testing.T, text, typeName string) {
		if schemas, err := parseAvroSchemas(text, typeName); err == nil && len(schemas) == 0 {
			t.Error("there is neither a schema nor an error")
		}
	})
}
