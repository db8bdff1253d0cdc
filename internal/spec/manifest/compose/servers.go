package compose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// These constants name the two servers that the harness provides.
const (
	HostPostgres = "postgres"
	HostBroker   = "broker"
)

// composeServer is a database server or a broker that the compose file defines. The harness runs its own server
// instead.
type composeServer struct {
	kind      string            // HostPostgres or HostBroker
	dialect   databases.Dialect // empty for a broker
	hostNames []string          // the names under which other services reach the server
	// urlSchemes lists the schemes of the broker's client URLs. A URL with such a scheme is replaced with the
	// harness's broker URL.
	urlSchemes   []string
	keepsURLPath bool
	// These fields are the connection settings that a client needs. For a broker, database is the virtual host.
	port, user, password, database string
	// rootPassword belongs to the second login that an image of MySQL has.
	rootPassword string
	// envVariablePrefixes lists the prefixes of the environment variables that refer to this server, such as SHOP in
	// SHOP_HOST.
	envVariablePrefixes []string
}

// DatabaseOfImage returns the kind of database in an image whose name has neither a registry nor a tag, or "".
func DatabaseOfImage(image string) databases.Kind {
	switch image {
	case "postgres", "postgresql", "postgis", "timescaledb", "timescaledb-ha", "pgvector":
		return databases.Postgres
	case "mysql", "mysql-server", "example-mysql", "percona", "percona-server":
		return databases.MySQL
	case "mariadb":
		return databases.MariaDB
	}
	return ""
}

// findServers returns the servers in a compose file that the harness's own can replace. It recognizes them by their image
// names.
func findServers(file *File, dialect databases.Dialect, brokerKind string) []composeServer {
	var list []composeServer
	broker := brokers.Of(brokerKind).Compose
	for _, name := range file.ServiceNames() {
		s := file.project.Services[name]
		image, _, _ := strings.Cut(s.Image, "@")
		image = image[strings.LastIndexByte(image, '/')+1:]
		image, _, _ = strings.Cut(image, ":")
		var found composeServer
		env, _ := file.Environment(name) // that service is not started
		kind := DatabaseOfImage(image)
		switch isReplaced := kind != "" && databases.Of(kind).Dialect == dialect; {
		case isReplaced && dialect == databases.MySQLDialect:
			found = mysqlServer(env)
		case isReplaced:
			found.kind, found.dialect, found.port = HostPostgres, dialect, "5432"
			found.user = cmp.Or(env["POSTGRES_USER"], env["POSTGRESQL_USERNAME"], "postgres")
			found.password = cmp.Or(env["POSTGRES_PASSWORD"], env["POSTGRESQL_PASSWORD"])
			found.database = cmp.Or(env["POSTGRES_DB"], env["POSTGRESQL_DATABASE"], found.user)
		case slices.Contains(broker.Images, image):
			found.kind, found.urlSchemes, found.keepsURLPath, found.port = HostBroker, broker.URLSchemes, broker.KeepsURLPath, broker.Port
			command := slices.Concat(s.Entrypoint, s.Command)
			found.user = brokerSettingValue(broker.User, command, env)
			found.password = brokerSettingValue(broker.Password, command, env)
			found.database = brokerSettingValue(broker.VirtualHost, command, env)
		default:
			continue
		}
		found.hostNames = hostNamesOf(name, s)
		list = append(list, found)
	}
	return list
}

// brokerSettingValue returns the value that a broker's command or environment gives to one of its settings.
func brokerSettingValue(setting brokers.Setting, command []string, env map[string]string) (value string) {
	if setting.Flag != "" {
		value = flagValue(command, setting.Flag)
	}
	for _, name := range setting.EnvVariables {
		value = cmp.Or(value, env[name])
	}
	return cmp.Or(value, setting.Default)
}

// flagValue returns the value of a flag in a command, by the rules of Go's flag package.
func flagValue(command []string, name string) string {
	for i, word := range command {
		flag, value, hasValue := strings.Cut(strings.TrimPrefix(word, "-"), "=")
		switch {
		case !strings.HasPrefix(word, "-") || strings.TrimPrefix(flag, "-") != name:
		case hasValue:
			return value
		case i+1 < len(command):
			return command[i+1]
		}
	}
	return ""
}

// urlPattern matches a connection URL. Its groups are the scheme, the user, the host, the path and the query.
var urlPattern = lazyregexp.New(`^([a-z][a-z0-9+.:-]*)://([^/@?#]*@)?([^/:?#,]+)(?::\d+)?(/[^?#]*)?(\?.*)?$`)

// templateForField returns the template for a field of the harness's server, such as {{.Database.Host}}.
func (s composeServer) templateForField(field string) string {
	return map[string]string{HostPostgres: "{{.Database.", HostBroker: "{{.Broker."}[s.kind] + field + "}}"
}

func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// rewriteURLToHarnessServer rewrites a URL that points to this compose server, so that it points to the harness's server. It
// returns false if the value is not such a URL.
func (s composeServer) rewriteURLToHarnessServer(value string) (string, bool) {
	if s.dialect == databases.MySQLDialect {
		template, host := mysqlAddressTemplate(value)
		return template, slices.Contains(s.hostNames, host)
	}
	m := urlPattern.FindStringSubmatch(value)
	if m == nil || !slices.Contains(s.hostNames, m[3]) {
		return "", false
	}
	scheme, user, query := m[1], m[2], m[5]
	if s.kind == HostBroker {
		if s.keepsURLPath {
			query = m[4] + query
		}
		return "{{.Broker.URL}}" + Escape(query), slices.Contains(s.urlSchemes, scheme) // a URL of the broker's web console is not redirected
	}
	if !containsAny(scheme, "postgres", "pgsql") {
		return "", false
	}
	if user != "" {
		user = "{{urlquery .Database.User}}:{{urlquery .Database.Password}}@"
	}
	return Escape(scheme) + "://" + user + "{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}}" + rewriteURLQueryForHarnessServer(query), true
}

// PostgresURLTemplate rewrites a PostgreSQL URL so that it points to the harness's server, and keeps its scheme and
// its options. It returns "" if the value is no such URL.
func PostgresURLTemplate(value string) string {
	m := urlPattern.FindStringSubmatch(value)
	if m == nil {
		return ""
	}
	template, _ := composeServer{kind: HostPostgres, hostNames: []string{m[3]}}.rewriteURLToHarnessServer(value)
	return template
}

// rewriteURLQueryForHarnessServer replaces the address and the credentials in a URL's query. It also turns TLS off, because the
// proxies offer none by default.
func rewriteURLQueryForHarnessServer(query string) string {
	if query == "" {
		return ""
	}
	parts := strings.Split(query[1:], "&")
	for i, part := range parts {
		switch name, _, _ := strings.Cut(part, "="); name {
		case "user":
			parts[i] = "user={{urlquery .Database.User}}"
		case "password":
			parts[i] = "password={{urlquery .Database.Password}}"
		case "host":
			parts[i] = "host={{.Database.Host}}"
		case "port":
			parts[i] = "port={{.Database.Port}}"
		case "dbname":
			parts[i] = "dbname={{.Database.Name}}"
		case "channel_binding":
			parts[i] = "channel_binding=disable"
		case "sslmode":
			parts[i] = "sslmode=disable"
		case "ssl":
			parts[i] = "ssl=false"
		default:
			parts[i] = Escape(part)
		}
	}
	return "?" + strings.Join(parts, "&")
}

// isAddressListOfThisServer reports whether the value is a list of host:port pairs in which every host is this server. The
// ports are not compared, because a compose file can give Kafka any ports.
func (s composeServer) isAddressListOfThisServer(value string) bool {
	for one := range strings.SplitSeq(value, ",") {
		host, port, ok := strings.Cut(strings.TrimSpace(one), ":")
		if !ok || port == "" || strings.Trim(port, "0123456789") != "" || !slices.Contains(s.hostNames, host) {
			return false
		}
	}
	return true
}
