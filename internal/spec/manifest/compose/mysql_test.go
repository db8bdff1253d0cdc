package compose

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func TestVariablesLeadToTheHarnessesMySQL(t *testing.T) {
	const file = "services:\n  db:\n    image: mariadb:11\n    environment: {MARIADB_USER: clerk, MYSQL_PASSWORD: word, MYSQL_DATABASE: shop}\n  app:\n    image: app\n    environment:\n      - "
	short := strings.NewReplacer("{{.Database.", "<", "{{urlquery .Database.", "<", "}}", ">")
	for variable, want := range map[string]string{
		"URL=mysql://clerk:word@db:3306/shop?sslaccept=strict&pool=3":   "<URL>?pool=3",
		"URL=mysql+pymysql://root@db/shop":                              "mysql+pymysql://<User>:<Password>@<Addr>/<Name>",
		"URL=jdbc:mariadb://db:3306/shop?useSSL=true&user=clerk":        "jdbc:mariadb://<Addr>/<Name>?user=<User>",
		"DSN=clerk:w@rd@tcp(db:3306)/shop?parseTime=true&tls=true":      "<User>:<Password>@tcp(<Addr>)/<Name>?parseTime=true",
		"DSN=mysql:host=db;dbname=shop;charset=utf8mb4":                 "mysql:host=<Host>;dbname=<Name>;charset=utf8mb4;port=<Port>",
		"MAIN=Server=db;Port=3306;Database=shop;User Id=root;Pwd=word;": "Server=<Host>;Port=<Port>;Database=<Name>;User Id=<User>;Pwd=<Password>",
		"URL=mysql://clerk:word@elsewhere/shop":                         "mysql://clerk:word@elsewhere/shop",
		"MYSQL_HOST=db":                                                 "<Host>",
		"DB_ADDR=db:3306":                                               "<Addr>",
		"MYSQL_USER=root":                                               "<User>",
		"DB_PASSWORD=":                                                  "<Password>",
		"REDIS_PASSWORD=":                                               "",
		"MYSQL_DATABASE=shop":                                           "<Name>",
	} {
		parsed, err := Read(folderWith(t, "-- compose.yaml --\n"+file+"'"+variable+"'\n")+"/compose.yaml", Refuse)
		if err != nil {
			t.Fatal(err)
		}
		name, given, _ := strings.Cut(variable, "=")
		if s, _ := parsed.Service("app", databases.MySQLDialect, ""); short.Replace(s.Env[name]) != want {
			t.Errorf("%s became %s, want %s", variable, s.Env[name], want)
		}
		if s, _ := parsed.Service("app", databases.PostgresDialect, ""); s.Env[name] != given {
			t.Errorf("%s became %s, although the trial has PostgreSQL", variable, s.Env[name])
		}
	}
}
