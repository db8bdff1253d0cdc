package dbalias

import (
	"slices"
	"strings"
	"testing"
)

// statements marks with « and » each name that must be replaced.
func statements() []string {
	return []string{
		"USE «shop»", "use «`other`»; SELECT 1 FROM «other».t", "USE mysql", "SELECT 1 FROM unknown.t",
		"CREATE DATABASE /*!32312 IF NOT EXISTS*/ «shop» CHARACTER SET utf8mb4", "ALTER SCHEMA «shop» COLLATE utf8mb4_bin", "DROP DATABASE unknown",
		"INSERT INTO «`shop`».`orders` (`ref`) VALUES ('shop.orders'), ('shop') -- shop.orders",
		"SELECT «`shop`».`orders`.`id`, «shop».total(1) FROM «`shop`».`orders`", "CREATE USER IF NOT EXISTS 'clerk'@'%'; GRANT ALL ON «shop».* TO clerk",
		"SHOW FULL TABLES FROM «`shop`»", "SHOW COLUMNS FROM shop FROM «shop»", "SHOW DATABASES LIKE «'shop'»",
		// A table has the name of its database.
		"SELECT shop.id, EXTRACT(YEAR FROM shop.at) FROM shop JOIN b ON shop.id = b.id ORDER BY shop.id FOR UPDATE",
		"SELECT shop.shop, «shop».shop.id FROM a, «shop».shop JOIN «shop».b USE INDEX (i) ON shop.id = b.id WHERE shop.id IN (SELECT id FROM «shop».c)",
		"INSERT INTO «shop».shop (id) VALUES (1) ON DUPLICATE KEY UPDATE shop.n = REPLACE(shop.n, 'a', 'b')",
		"UPDATE «shop».shop SET shop.n = 1", "DELETE FROM «shop».shop WHERE shop.id = 1", "SELECT shop.id FROM orders shop",
		"CREATE INDEX i ON «shop».shop (id)", "CREATE TABLE IF NOT EXISTS «shop».shop (id int REFERENCES «shop».b (id))",
		"SELECT 1 FROM `INFORMATION_SCHEMA`.`TABLES` WHERE `TABLE_SCHEMA` = «'shop'» AND `TABLE_NAME` = 'shop'",
		"SELECT 1 FROM information_schema.schemata WHERE schema_name IN ('mysql', «'shop'»)",
		"SELECT 1 FROM information_schema.tables WHERE BINARY table_schema = BINARY «?» AND table_name = ?",
		"SELECT 1 FROM events WHERE payload_schema = 'shop' OR payload_schema = ?",
	}
}

func TestOnlyTheNameOfADatabaseIsReplaced(t *testing.T) {
	for _, marked := range statements() {
		var sent, want string
		for i, part := range strings.Split(strings.ReplaceAll(marked, "»", "«"), "«") {
			switch sent += part; {
			case i%2 == 0:
				want += part
			case part == "?":
				want += "COALESCE(NULLIF(?, 'shop'), 'db1')"
			case part[0] == '\'':
				want += "'db1'"
			default:
				want += "`db1`"
			}
		}
		s := New("db1")
		s.Resolve("shop")
		if got := s.Rewrite(sent); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", sent, got, want)
		}
	}
}

func TestTheServersOwnDatabasesAreNoAliases(t *testing.T) {
	s := New("db1")
	got := []string{s.Resolve("INFORMATION_SCHEMA"), s.Resolve("db1"), s.Resolve("shop"), s.Resolve("shop")}
	if !slices.Equal(got, []string{"INFORMATION_SCHEMA", "db1", "db1", "db1"}) || !slices.Equal(s.Names(), []string{"shop"}) {
		t.Errorf("the names lead to %q, and the aliases are %q", got, s.Names())
	}
}

// A text that names no alias and asks nothing of the catalog must reach the server as it is.
func FuzzRewrite(f *testing.F) {
	for _, marked := range statements() {
		f.Add(strings.NewReplacer("«", "", "»", "").Replace(marked))
	}
	f.Fuzz(func(t *testing.T, sql string) {
		s := New("db1")
		s.Resolve("shop")
		if got := s.Rewrite(sql); got != sql && len(s.Names()) == 1 && !strings.Contains(sql, "shop") && !strings.Contains(sql, "?") {
			t.Errorf("%q became %q", sql, got)
		}
	})
}

func TestAGrantToAMissingAccountDoesNothing(t *testing.T) {
	if got := New("real").Rewrite("GRANT PROCESS ON *.* TO 'shop'@'%'; REVOKE ALL ON t FROM shop; SELECT 'grant'"); got != "DO 0; DO 0; SELECT 'grant'" {
		t.Error(got)
	}
}
