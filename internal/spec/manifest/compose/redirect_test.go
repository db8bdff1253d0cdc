package compose

import (
	"os"
	"slices"
	"strings"
	"testing"
	"text/template"
)

// TestRedirect: what means a server of the compose file leads to ours, and the rest is
// left alone.
func TestRedirect(t *testing.T) {
	db := composeServer{kind: HostPostgres, hostNames: []string{"db"}, port: "5432", user: "shop", password: "shop", database: "shop"}
	rabbit := composeServer{kind: HostBroker, hostNames: []string{"mq"}, urlSchemes: []string{"amqp"}, port: "5672", user: "guest", password: "guest", database: "/"}
	kafka := composeServer{kind: HostBroker, hostNames: []string{"kafka", "kafka2"}}
	for _, c := range []struct {
		name, value string
		broker      composeServer
		want        string
	}{
		{"SPRING_DATASOURCE_URL", "jdbc:postgresql://db:5432/shop", rabbit, "jdbc:postgresql://{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}}"},
		{"URL", "jdbc:postgresql://db/shop?user=shop&password=shop&ssl=true", rabbit,
			"jdbc:postgresql://{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}}?user={{urlquery .Database.User}}&password={{urlquery .Database.Password}}&ssl=false"},
		{"SPRING_DATASOURCE_USERNAME", "shop", rabbit, "{{.Database.User}}"},
		{"PGPASSWORD", "shop", rabbit, "{{.Database.Password}}"},
		{"PGDATABASE", "shop", rabbit, "{{.Database.Name}}"},
		{"PGHOST", "db", rabbit, "{{.Database.Host}}"},
		{"PGPORT", "5432", rabbit, "{{.Database.Port}}"},
		{"PORT", "80", rabbit, "80"},
		{"RABBITMQ_HOST", "mq", rabbit, "{{.Broker.Host}}"},
		{"APP", "shop", rabbit, "shop"},
		{"DB_PASSWORD", "other", rabbit, "other"},
		{"A", "postgres://shop:shop@elsewhere:5432/shop", rabbit, "postgres://shop:shop@elsewhere:5432/shop"},
		{"AMQP_URL", "amqp://guest:guest@mq:5672/?heartbeat=3", rabbit, "{{.Broker.URL}}?heartbeat=3"},
		{"ADMIN", "http://mq:15672/", rabbit, "http://mq:15672/"},
		{"RABBITMQ_PASSWORD", "guest", rabbit, "{{.Broker.Password}}"},
		{"RABBITMQ_USER", "guest", rabbit, "{{.Broker.User}}"},
		{"RABBITMQ_VHOST", "/", rabbit, "{{.Stream}}"},
		{"KAFKA", "kafka:29092, kafka2:29092", kafka, "{{.Broker.Addr}}"},
		{"KAFKA", "kafka:29092,other:1", kafka, "kafka:29092,other:1"},
		{"KAFKA", "kafka", kafka, "kafka"},
	} {
		got := rewriteVariableToHarnessServer(c.name, c.value, []composeServer{db, c.broker})
		if got != c.want {
			t.Errorf("%s=%s: got %s, want %s", c.name, c.value, got, c.want)
		}
		if _, err := expand(got); err != nil {
			t.Errorf("%s=%s: %v", c.name, c.value, err)
		}
	}
}

// FuzzRedirect: whatever stands in a compose file can be expanded, and means itself where
// no server is meant.
func FuzzRedirect(f *testing.F) {
	for _, value := range []string{"postgres://shop:shop@db/shop?a={{b}}", "{{x", "mq:1,mq:2", "{{{", "}}"} {
		f.Add("DB_HOST", value)
	}
	servers := []composeServer{
		{kind: HostPostgres, hostNames: []string{"db"}, port: "5432", user: "shop", password: "shop", database: "shop"},
		{kind: HostBroker, hostNames: []string{"mq"}, urlSchemes: []string{"amqp"}},
	}
	f.Fuzz(func(t *testing.T, name, value string) {
		if _, err := expand(rewriteVariableToHarnessServer(name, value, servers)); err != nil {
			t.Errorf("%s=%q: %v", name, value, err)
		}
		if got, err := expand(rewriteVariableToHarnessServer(name, value, nil)); err != nil || got != value {
			t.Errorf("%s=%q is %q, %v", name, value, got, err)
		}
	})
}

// TestComposeKeysAreToldApart: no key is in both lists, and the page has them all.
func TestComposeKeysAreToldApart(t *testing.T) {
	text, err := os.ReadFile("../../../../docs/reference/files.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	seen := map[string]bool{}
	for _, key := range slices.Concat(supportedServiceKeys(), ignoredServiceKeys()) {
		if seen[key] {
			t.Errorf("%s is in the lists twice", key)
		}
		seen[key] = true
		if !strings.Contains(page, "`"+key+"`") {
			t.Errorf("the page does not name %s", key)
		}
	}
}

// expand expands a template in which every field of the harness's addresses is empty.
func expand(text string) (string, error) {
	type address struct{ URL, Addr, Host, Port, User, Password, Name string }
	parsed, err := template.New("").Parse(text)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	err = parsed.Execute(&out, struct {
		Database, Broker address
		Stream           string
	}{})
	return out.String(), err
}
