package hints

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// unusableParameter matches the name of a parameter that is a secret, needs TLS, or leads to the user's own server.
const unusableParameter = `(?i)^(hostaddr|service|require_auth)$|ssl|tls|cert|verify|channel.?binding|server_name|pass|secret|token|jwt|cred|keyfile|nkey|^auth`

// postgresTemplate leads an address to the trial's database, and keeps its form and its parameters.
func (p patterns) postgresTemplate(name, value string) string {
	switch {
	case value == "" && p.matches(`DATASOURCE|JDBC`, name):
		value = "jdbc:postgresql://host"
	case value == "" || p.matches(`^postgres://[^?]*(\?sslmode=[\w-]+)?$`, value): // postgresql:// has to stay, because SQLAlchemy refuses the short scheme
		return "{{.Database.URL}}"
	case p.matches(`(^| )dbname=`, value):
		const own = "host={{.Database.Host}} port={{.Database.Port}} dbname={{.Database.Name}} user={{.Database.User}} password={{.Database.Password}} sslmode=disable"
		given := p.compiled(`\w+ *= *('(\\.|[^'\\])*'|\S*)`).FindAllString(value, maxValues)
		return strings.Join(append([]string{own}, p.usableParameters(given)...), " ")
	}
	// JDBC takes no login before the host. Any other client needs ours, also if the user's server wanted none.
	login := map[bool]string{false: "user@"}[strings.HasPrefix(value, "jdbc:")]
	template := compose.PostgresURLTemplate(p.compiled(`^([\w+:]+://)[^/?]*`).ReplaceAllString(value, "${1}"+login+"host"))
	if strings.HasPrefix(template, "postgres://") && !strings.Contains(template, "sslmode=") {
		template += "&sslmode=disable" // as in {{.Database.URL}}, because lib/pq demands TLS by default
	}
	return template
}

// mysqlTemplate is like [patterns.postgresTemplate]. Without a value, the name tells the form.
func (p patterns) mysqlTemplate(name, value string) string {
	switch {
	case value != "":
	case p.matches(`DATASOURCE|JDBC`, name):
		value = "jdbc:mysql://host"
	case p.matches(`DSN$`, name):
		value = "tcp(host)/name?parseTime=true"
	default:
		value = "mysql://host"
	}
	return compose.MySQLAddressTemplate(value)
}

// brokerParameters returns the query of a broker's URL, with its question mark, or "".
func (p patterns) brokerParameters(address string) string {
	_, query, _ := strings.Cut(address[strings.LastIndex(address, "@")+1:], "?")
	if kept := p.usableParameters(strings.Split(query, "&")); len(kept) > 0 && !strings.Contains(query, "://") {
		return "?" + strings.Join(kept, "&")
	}
	return ""
}

// usableParameters returns the templates for those NAME=value that still hold on a trial's server.
func (p patterns) usableParameters(given []string) (kept []string) {
	for _, parameter := range given {
		name, _, hasValue := strings.Cut(parameter, "=")
		if name = strings.TrimSpace(name); hasValue && !slices.Contains([]string{"host", "port", "dbname", "user"}, name) && !p.matches(unusableParameter, name) {
			kept = append(kept, compose.Escape(parameter))
		}
	}
	return kept
}
