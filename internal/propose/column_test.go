package propose

import (
	"strings"
	"testing"
	"testing/fstest"
)

// withTables looks at a folder that has nothing but this SQL, so that the harness writes the orders.
func withTables(t *testing.T, sql string) *Proposal {
	t.Helper()
	return look(t, fstest.MapFS{"schema.sql": {Data: []byte(sql)}})
}

func TestTablesAreReadInAnyCase(t *testing.T) {
	for create, want := range map[string]string{"Create Table": "SELECT ref FROM orders", "cREATE tABLE": "SELECT ref FROM orders", "Create View": ""} {
		p := withTables(t, strings.ReplaceAll("MAKE orders (ref text); MAKE outbox (payload jsonb);", "MAKE", create))
		if got := p.Value(Committed); got != want {
			t.Errorf("%s: %q, want %q", create, got, want)
		}
	}
}

// madeUp is the value that a statement gives to a column of this type; empty where none is proposed.
func madeUp(t *testing.T, kind string) string {
	t.Helper()
	p := withTables(t, "CREATE TABLE orders (ref text, x "+kind+" NOT NULL); CREATE TABLE outbox (payload jsonb);")
	statement, _, _ := strings.Cut(p.Value(Order), ";")
	return strings.TrimSuffix(strings.TrimPrefix(statement, "sql INSERT INTO orders (ref, x) VALUES ('{{.Order}}', "), ")")
}

func TestWhichColumnsAreNumbers(t *testing.T) {
	for kind, want := range map[string]string{
		"int": "1", "INTEGER": "1", "int8": "1", "bigint": "1", "numeric (10, 2)": "1", "float8": "1", "double precision": "1",
		"interval": "'1 second'", "int4range": "", "integer[]": "", "numeric(10, 2)[]": "", "internal_state": "",
	} {
		if got := madeUp(t, kind); got != want {
			t.Errorf("%s gets %q, want %q", kind, got, want)
		}
	}
}

func TestWhichFieldsAreNumbers(t *testing.T) {
	for kind, number := range map[string]bool{
		"int": true, "*uint64": true, "Int?": true, "Optional[int]": true, "PositiveInt": true, "conint(gt": true, "sql.NullInt64": true,
		"BigInteger": true, "bigint": true, " number ": true, "float64": true, "long": true, "Long": true, "BigDecimal": true,
		"Point": false, "Interval": false, "Endpoint": false, "Annotated[str, StringConstraints]": false, "NumberPlate": false, "ShortCode": false, "Belonging": false,
	} {
		if got := kindOfField(kind); (got == "numeric") != number {
			t.Errorf("a field of the type %s is %s", kind, got)
		}
	}
	for kind, number := range map[string]bool{"int": true, "BigInteger": true, "Point": false, "Fingerprint": false} {
		if got := kindOfWord(kind); (got == "numeric") != number {
			t.Errorf("a model's column of the type %s is %s", kind, got)
		}
	}
}

func TestWhichFieldsHoldSeveralValues(t *testing.T) {
	for kind, want := range map[string]string{
		"list[str]": "list", "ArrayList<Item>": "list", "[]Item": "list", "Set<String>": "list", "map[string]int": "map", "HashMap<String, Long>": "map", "dict": "map",
		"Playlist": "", "Listing": "", "Roadmap": "", "Verdict": "", "ObjectId": "",
	} {
		if got := kindOfField(kind); got != want && (want != "" || got == "list" || got == "map") {
			t.Errorf("a field of the type %s is a %q", kind, got)
		}
	}
}

func TestATokenNeedsRoom(t *testing.T) {
	for kind, want := range map[string]string{
		"varchar(3)": "note", "VARCHAR (11)": "note", "character varying(3)": "note", "char(3)": "note", "char": "note", "varchar(40)[]": "note",
		"varchar(12)": "ref", "varchar": "ref", "character varying": "ref", "char(36)": "ref", "text": "ref",
	} {
		p := withTables(t, "CREATE TABLE orders (ref "+kind+", note text); CREATE TABLE outbox (payload jsonb);")
		if got := p.Value(Committed); got != "SELECT "+want+" FROM orders" {
			t.Errorf("where ref is a %s: %q, want the column %s", kind, got, want)
		}
	}
	for kind, fits := range map[string]bool{"String(3)": false, "VARCHAR(3)": false, "String(30)": true} {
		model := "class Order(Base):\n    __tablename__ = 'orders'\n    ref: Mapped[str] = mapped_column(" + kind + ")\n"
		if p := look(t, fstest.MapFS{"app.py": {Data: []byte(model + aService)}}); p.hasToken != fits {
			t.Errorf("where a model's ref is a %s: %q", kind, p.Value(Committed))
		}
	}
}

// TestAMadeUpTextFits: a column that is too short for a token still gets a text.
func TestAMadeUpTextFits(t *testing.T) {
	for kind, want := range map[string]string{"varchar(3)": "'ord'", "char": "'o'", "varchar(10)": "'order'", "text": "'order'"} {
		if got := madeUp(t, kind); got != want {
			t.Errorf("%s gets %q, want %q", kind, got, want)
		}
	}
}
