package hints

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestTheDatabaseOfAComposeFile(t *testing.T) {
	for db, want := range map[string]string{
		`{image: 'postgres:16.2-alpine', environment: {POSTGRES_USER: shop, TZ: Asia/Tokyo}}`:                         "16 shop map[timezone:Asia/Tokyo] []",
		`{image: postgres, environment: {POSTGRES_USER: postgres, TZ: UTC}}`:                                          "  map[] []",
		`{image: 'pgvector/pgvector:0.8.0-pg17'}`:                                                                     "17  map[] [the image pgvector]",
		`{image: postgres, command: postgres -c jit=off --Lock-Timeout=2s -cwal_level=logical -c shared_buffers=4GB}`: "  map[jit:off lock_timeout:2s] [shared_buffers]",
		`{image: postgres, command: [-c, 'archive_command=rm x', -c, app.jwt_secret=Zx81kQp0LmN3, -c, ssl=on]}`:       "  map[] [app.jwt_secret archive_command ssl]",
		`{image: postgres, command: [sh, start.sh]}`:                                                                  "  map[] [the command of db]",
		`{image: postgres, command: -c config_file=/c -c jit=on, volumes: ['./pg.conf:/c']}`:                          "  map[jit:on search_path:a, b] []",
		`{image: postgres, volumes: ['./pg.conf:/c']}`:                                                                "  map[] []",
		`{image: 'mysql:8.0.36', command: --sql-mode= --transaction-isolation READ-COMMITTED --log-bin=b}`:            "8.0  map[sql_mode: transaction_isolation:READ-COMMITTED] []",
		`{image: 'mariadb:11', volumes: ['./my.cnf:/etc/mysql/conf.d/my.cnf']}`:                                       "11  map[autocommit:0] []",
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"compose.yaml": "services: {db: " + db + "}", "pg.conf": "# jit = on\njit = off # why\nsearch_path = 'a, b'\n", "my.cnf": "[client]\nport=1\nquick\n[mysqld]\nautocommit=0\n",
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		folder, err := Read(t.Context(), dir)
		s := folder.DatabaseServerOf(folder.Dialect, nil)
		if got := fmt.Sprintln(s.Version, s.Superuser, s.Settings, slices.Sorted(maps.Keys(s.WhyLeftOut))); got != want+"\n" || err != nil {
			t.Errorf("%s: got %q (%v)", db, got, err)
		}
	}
}

func TestTheAppsSettingsChooseAmongDatabases(t *testing.T) {
	folder := Folder{databaseServers: []DatabaseServer{{Kind: "postgres", Name: "audit"}, {Kind: "postgres", Name: "orders"}}}
	for url, want := range map[string]string{"postgres://u:p@orders:5432/shop": "orders", "postgres://localhost/orders": "audit"} {
		if got := folder.DatabaseServerOf("postgres", []Setting{{Name: "DATABASE_URL", Value: url}}); got.Name != want {
			t.Errorf("%s: got %s", url, got.Name)
		}
	}
}
