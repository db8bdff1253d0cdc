package manifest

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// standIn is a server of a compose file whose place one of the harness's takes.
type standIn struct {
	is    string   // HostPostgres or HostBroker
	names []string // by which the other services know it
	// schemes are those of its URLs in which the harness's stands in whole.
	schemes []string
	// port is where it listens; the others are whom the file has it let in, and to what.
	port, user, password, database string
	// groups are the beginnings of variables that are about it: see led.
	groups []string
}

// postgresImages are the names of images, without registry and tag, that are a
// PostgreSQL.
func postgresImages() []string {
	return []string{"postgres", "postgresql", "postgis", "timescaledb", "timescaledb-ha", "pgvector"}
}

// brokerImages are those of a kind of broker.
func brokerImages(kind string) []string {
	switch kind {
	case brokerRabbitMQ:
		return []string{"rabbitmq"}
	case brokerKafka:
		return []string{"kafka", "kafka-native", "cp-kafka", "cp-server", "redpanda"}
	case brokerSQS:
		return []string{"elasticmq", "elasticmq-native", "localstack", "localstack-pro"}
	}
	return []string{"nats"}
}

// standIns finds the servers of a compose file by their images.
func standIns(file *composeFile, broker string) []standIn {
	var list []standIn
	for _, name := range file.names() {
		s, _ := file.service(name)
		image, _, _ := strings.Cut(s.text("image"), "@")
		image = image[strings.LastIndexByte(image, '/')+1:]
		image, _, _ = strings.Cut(image, ":")
		server := standIn{}
		env := s.environment()
		switch {
		case slices.Contains(postgresImages(), image):
			server.is, server.port = HostPostgres, "5432"
			server.user = cmp.Or(env["POSTGRES_USER"], env["POSTGRESQL_USERNAME"], "postgres")
			server.password = cmp.Or(env["POSTGRES_PASSWORD"], env["POSTGRESQL_PASSWORD"])
			server.database = cmp.Or(env["POSTGRES_DB"], env["POSTGRESQL_DATABASE"], server.user)
		case slices.Contains(brokerImages(broker), image):
			server.is, server.schemes, server.port = HostBroker, []string{"nats"}, "4222"
			switch broker {
			case brokerKafka:
				server.schemes, server.port = nil, "9092"
			case brokerSQS:
				server.schemes, server.port = []string{"http", "https"}, ""
			case brokerRabbitMQ:
				server.schemes, server.port = []string{"amqp", "amqps"}, "5672"
				server.user = cmp.Or(env["RABBITMQ_DEFAULT_USER"], env["RABBITMQ_USERNAME"], "guest")
				server.password = cmp.Or(env["RABBITMQ_DEFAULT_PASS"], env["RABBITMQ_PASSWORD"], "guest")
				server.database = cmp.Or(env["RABBITMQ_DEFAULT_VHOST"], env["RABBITMQ_VHOST"], "/")
			default:
				command := slices.Concat(s.words("entrypoint"), s.words("command"))
				server.user = cmp.Or(flagIn(command, "user"), env["NATS_USER"], env["NATS_USERNAME"])
				server.password = cmp.Or(flagIn(command, "pass"), env["NATS_PASSWORD"], env["NATS_PASS"])
			}
		default:
			continue
		}
		server.names = []string{name}
		for _, key := range []string{"container_name", "hostname"} {
			if s.has(key) {
				server.names = append(server.names, s.text(key))
			}
		}
		networks, _ := s.keys["networks"].(map[string]any)
		for _, network := range networks {
			keys, _ := network.(map[string]any)
			server.names = append(server.names, (&service{file: file, keys: keys}).words("aliases")...)
		}
		slices.Sort(server.names)
		server.names = slices.Compact(server.names)
		list = append(list, server)
	}
	return list
}

// flagIn is the value of a flag of a command, as Go's programs take it.
func flagIn(command []string, name string) string {
	for i, word := range command {
		flag, value, whole := strings.Cut(strings.TrimPrefix(word, "-"), "=")
		switch {
		case !strings.HasPrefix(word, "-") || strings.TrimPrefix(flag, "-") != name:
		case whole:
			return value
		case i+1 < len(command):
			return command[i+1]
		}
	}
	return ""
}

// aURL is a URL with a host, as connection strings have it: the scheme, the user, the
// host with its port, the path and the rest.
var aURL = regexp.MustCompile(`^([a-z][a-z0-9+.:-]*)://([^/@?#]*@)?([^/:?#,]+)(?::\d+)?(/[^?#]*)?(\?.*)?$`)

// template names a field of the server's address.
func (s standIn) template(field string) string {
	return map[string]string{HostPostgres: "{{.Postgres.", HostBroker: "{{.Broker."}[s.is] + field + "}}"
}

func hasAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// redirectURL reports whether the value is a URL of the server.
func (s standIn) redirectURL(value string) (string, bool) {
	m := aURL.FindStringSubmatch(value)
	if m == nil || !slices.Contains(s.names, m[3]) {
		return "", false
	}
	scheme, user, query := m[1], m[2], m[5]
	if s.is == HostBroker {
		return "{{.Broker.URL}}" + Escape(query), slices.Contains(s.schemes, scheme) // not its web pages
	}
	if !hasAny(scheme, "postgres", "pgsql") {
		return "", false
	}
	if user != "" {
		user = "{{urlquery .Postgres.User}}:{{urlquery .Postgres.Password}}@"
	}
	return Escape(scheme) + "://" + user + "{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}" + redirectQuery(query), true
}

// redirectQuery replaces what a query says of the user and of TLS, which the harness's
// servers do without.
func redirectQuery(query string) string {
	if query == "" {
		return ""
	}
	parts := strings.Split(query[1:], "&")
	for i, part := range parts {
		switch name, _, _ := strings.Cut(part, "="); name {
		case "user":
			parts[i] = "user={{urlquery .Postgres.User}}"
		case "password":
			parts[i] = "password={{urlquery .Postgres.Password}}"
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

// isAddresses reports whether the value is a list of host:port, all of the broker: the
// ports of a Kafka are what its file makes them.
func (s standIn) isAddresses(value string) bool {
	for _, one := range strings.Split(value, ",") {
		host, port, ok := strings.Cut(strings.TrimSpace(one), ":")
		if !ok || port == "" || strings.Trim(port, "0123456789") != "" || !slices.Contains(s.names, host) {
			return false
		}
	}
	return true
}
