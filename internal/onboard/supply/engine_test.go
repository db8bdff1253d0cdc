package supply

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func TestARefusedConnectionChangesTheDatabaseOnce(t *testing.T) {
	toMySQL, toPostgres := isolate.Attempt{Host: "db", Port: 3306, Protocol: isolate.ProtocolMySQL}, isolate.Attempt{Host: "db", Port: 5432, Protocol: isolate.ProtocolPostgres}
	const table = "CREATE TABLE t (id int);"
	in := preparedInit(t, true, map[string]string{"migrations/mysql/1.sql": table, "migrations/postgres/1.sql": table})
	reached := toPostgres
	reached.LedTo = isolate.LedToDatabase
	if why := adapted(t, in, &watch.Findings{Attempts: []isolate.Attempt{reached, toMySQL}}); why != "" {
		t.Errorf("a service that uses both is started again: %s", why)
	}
	adapted(t, in, &watch.Findings{Attempts: []isolate.Attempt{toMySQL}})
	if files := in.svc.UntriedSchemas[0].Schema.Files; in.svc.Database().Dialect != databases.MySQLDialect || !slices.Equal(files, []string{"migrations/mysql/1.sql"}) {
		t.Errorf("the database is %s, with the migrations %q", in.svc.Database().Kind, files)
	}
	if text := string(in.svc.Draft.Render("")); !strings.Contains(text, "\ndatabase: "+string(in.svc.Database().Kind)+"\n") {
		t.Errorf("the manifest does not name the database:\n%s", text)
	}
	if why := adapted(t, in, &watch.Findings{Attempts: []isolate.Attempt{toPostgres}}); why != "" {
		t.Errorf("the database changes back: %s", why)
	}
}

func TestTheInstalledKindDecidesOnlyWhatTheFilesLeaveOpen(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"mysqld", "mariadbd"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\necho server Ver 11.4.0-MariaDB\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin)
	installed := engines.InstalledMySQL(t.Context(), "") // the usual places may have MySQL
	const url, image = "DB=mysql://localhost/shop", "services: {db: {image: 'mysql:8'}}"
	for _, c := range []struct {
		files       map[string]string
		given, want databases.Kind
	}{
		{map[string]string{".env": url}, "", installed},
		{map[string]string{".env": url, "compose.yaml": image}, "", databases.MySQL},
		{map[string]string{".env": url, "compose.yaml": image}, databases.MariaDB, databases.MariaDB},
		{map[string]string{"go.mod": "require github.com/go-sql-driver/mysql v1"}, "", installed},
		{map[string]string{"go.mod": "require github.com/go-sql-driver/mysql v1", ".env": "DB=postgres://localhost/shop"}, "", databases.Postgres},
		{map[string]string{".env": "DB_HOST=localhost\nDB_PORT=3306"}, "", installed},
		{map[string]string{".env": "DB_HOST=localhost"}, "", databases.Postgres},
	} {
		in := preparedInit(t, true, c.files)
		if err := in.svc.ChooseDatabase(t.Context(), c.given, ""); err != nil || in.svc.Database().Kind != c.want {
			t.Errorf("%q with --database %q gets %s (%v), want %s", c.files, c.given, in.svc.Database().Kind, err, c.want)
		}
	}
	in := preparedInit(t, true, map[string]string{"compose.yaml": image})
	if err := in.svc.ChooseDatabase(t.Context(), "", bin); err != nil || in.svc.Database().Kind != databases.MariaDB {
		t.Errorf("the programs of MariaDB choose %s (%v)", in.svc.Database().Kind, err)
	}
}

func TestVariablesLeadToMySQL(t *testing.T) {
	files := map[string]string{".env": "DSN=clerk:hunter2@tcp(localhost:3306)/shop\nMYSQL_HOST=db\nMYSQL_PORT=5506\nMYSQL_DATABASE=shop\nPGHOST=db"}
	for isolates, want := range map[bool]string{
		false: "{{.Database.User}}:{{.Database.Password}}@tcp({{.Database.Addr}})/{{.Database.Name}} {{.Database.Host}} {{.Database.Port}} {{.Database.Name}} ",
		true:  "clerk:hunter2@tcp(localhost:3306)/shop db 5506 shop db",
	} {
		in := preparedInit(t, isolates, files)
		in.svc.Draft.Manifest.Database.Kind = string(databases.MySQL)
		clear(in.svc.FoundEnv)
		in.svc.AddAddressVariables()
		var got []string
		for _, name := range []string{"DSN", "MYSQL_HOST", "MYSQL_PORT", "MYSQL_DATABASE", "PGHOST"} {
			got = append(got, in.svc.EnvOf("app")[name].Value)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("with isolate: %t, the values are %q, want %s", isolates, got, want)
		}
	}
	if got := hints.TemplateFor("SPRING_DATASOURCE_URL", databases.MySQLDialect, ""); got != "jdbc:mysql://{{.Database.Addr}}/{{.Database.Name}}" {
		t.Errorf("Spring gets %s", got)
	}
}

func TestADumpNamesItsDatabase(t *testing.T) {
	for head, want := range map[string]databases.Kind{
		"-- MySQL dump\r\n-- Server version\t10.11.6-MariaDB\r\n": databases.MariaDB,
		"--\n-- PostgreSQL database dump\n":                       databases.Postgres,
		"-- moved here from MariaDB\n":                            databases.Postgres,
	} {
		files := map[string]string{"dump.sql": head + "CREATE TABLE t (id int);"}
		if want == databases.MariaDB { // its owner does not use that file
			files["compose.yaml"] = "services: {db: {image: 'mysql:8'}}"
		}
		in := preparedInit(t, true, files)
		if err := errors.Join(in.svc.Set(service.Schema, "dump.sql"), in.svc.ChooseDatabase(t.Context(), "", "")); err != nil || in.svc.Database().Kind != want {
			t.Errorf("%q gives %s (%v), want %s", head, in.svc.Database().Kind, err, want)
		}
	}
}
