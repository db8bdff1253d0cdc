package propose

import (
	"cmp"
	"slices"
	"strings"
)

// variable is a variable of the environment, or a flag, that a program reads.
type variable struct {
	name  string
	where Place
	// sample is its default or an example of its value, if there is one.
	sample string
	// needed: the program has no default for it.
	needed bool
	// flag is how it is given on the command line; empty: by the environment.
	flag string
}

var (
	pythonEnv    = lazily(`\benviron\[\s*['"]([A-Za-z_]\w*)['"]\s*\]|\b(?:environ\.get|getenv|env\.\w+|env|config)\(\s*['"]([A-Z][A-Z0-9_]*)['"](?:\s*,\s*(?:default\s*=\s*)?(['"][^'"\n]*['"]|\w+))?`)
	settingField = lazily(`(?m)^[ \t]+([a-z_][a-z0-9_]*)\s*:\s*\w[^=\n]*?(?:=\s*([^\n]*))?$`)
	settingClass = lazily(`(?m)^class\s+\w+\((?:\w+\.)?BaseSettings\)\s*:`)
	envPrefix    = lazily(`env_prefix\s*=\s*['"](\w*)['"]`)
	nodeEnv      = lazily(`\b(?:process|Deno|Bun|import\.meta)\.env(?:\.get\(\s*['"]|\.|\[\s*['"])([A-Za-z_]\w*)(?:['"]\s*[\])])?(?:\s*(?:\|\||\?\?)\s*(['"` + "`" + `][^'"` + "`" + `\n]*['"` + "`" + `]|\d+))?`)
	nodeEnvList  = lazily(`(?:const|let|var)\s*\{([^}]*)\}\s*=\s*process\.env\b`)
	goEnv        = lazily(`\bos\.(?:Getenv|LookupEnv)\(\s*"([A-Za-z_]\w*)"|\b\w*(?:[eE]nv|ENV)\w*\(\s*"([A-Z][A-Z0-9_]*)"(?:\s*,\s*("[^"\n]*"|\d+))?|\b(?:env|envconfig):"([A-Z][A-Z0-9_]*)`)
	goOr         = lazily(`cmp\.Or\(\s*os\.Getenv\(\s*"(\w+)"\s*\)\s*,\s*("[^"\n]*")`)
	goFallback   = lazily(`==\s*""\s*\{\s*\w+\s*=\s*("[^"\n]*")`)
	javaEnv      = lazily(`System\.getenv\(\s*"([A-Za-z_]\w*)"|\.getOrDefault\(\s*"([A-Z][A-Z0-9_]*)"\s*,\s*("[^"\n]*")`)
	placeholder  = lazily(`\$\{([A-Z][A-Z0-9_]*)(?::([^}\n]*))?\}`)

	pythonFlag = lazily(`add_argument\(\s*['"]--([a-z][\w-]*)['"]([^\n]*)`)
	flagSample = lazily(`default\s*=\s*['"]?([^'",)\n]*)`)
	goFlag     = lazily(`\bflag\.(?:String|Int)(?:Var)?\(\s*(?:&\w[\w.]*\s*,\s*)?"([a-z][\w-]*)"\s*,\s*("[^"\n]*"|\d+)`)
)

// variablesOf are the variables that files read, each once, in the order of the files.
func variablesOf(files []*source) []variable {
	var list []variable
	add := func(v variable) {
		i := slices.IndexFunc(list, func(o variable) bool { return o.name == v.name && o.flag == v.flag })
		if i < 0 {
			list = append(list, v)
			return
		}
		list[i].sample, list[i].needed = cmp.Or(list[i].sample, v.sample), list[i].needed && v.needed
	}
	// read adds the variable that a hit names, with the default that is written there, if one is.
	read := func(h hit, fallback string) {
		add(variable{name: h.captured().text, where: h.where(), sample: unquote(fallback), needed: fallback == ""})
	}
	for _, s := range files {
		switch s.lang {
		case python:
			for _, h := range s.all(pythonEnv()) {
				read(h, h.group(3))
			}
			settings(s, add)
			for _, h := range s.all(pythonFlag()) {
				add(variable{name: strings.ToUpper(snake(h.group(1))), where: h.where(), sample: submatch(flagSample(), h.group(2)), flag: "--" + h.group(1)})
			}
		case node:
			for _, h := range s.all(nodeEnv()) {
				read(h, h.group(2))
			}
			for _, h := range s.all(nodeEnvList()) {
				for _, item := range strings.Split(h.group(1), ",") {
					name, sample, has := strings.Cut(item, "=")
					name, _, _ = strings.Cut(name, ":")
					if name = strings.TrimSpace(name); variableName().MatchString(name) {
						add(variable{name: name, where: h.where(), sample: unquote(strings.TrimSpace(sample)), needed: !has})
					}
				}
			}
		case golang:
			for _, h := range s.all(goOr()) {
				read(h, h.group(2))
			}
			for _, h := range s.all(goEnv()) {
				read(h, cmp.Or(h.group(3), submatch(goFallback(), s.around(h.at, 0, 2))))
			}
			for _, h := range s.all(goFlag()) {
				add(variable{name: strings.ToUpper(snake(h.group(1))), where: h.where(), sample: unquote(h.group(2)), flag: "-" + h.group(1)})
			}
		case java:
			for _, h := range s.all(javaEnv()) {
				read(h, h.group(3))
			}
		}
		if s.lang == java || s.lang == properties {
			for _, h := range s.all(placeholder()) {
				add(variable{name: h.group(1), where: h.where(), sample: h.group(2), needed: !strings.Contains(h.group(0), ":")})
			}
		}
	}
	return list
}

// settings reads the classes of pydantic-settings, whose fields are variables.
func settings(s *source, add func(variable)) {
	for _, class := range s.all(settingClass()) {
		body := span{s, class.end, len(s.text)}
		if next, ok := body.first(topLevel()); ok {
			body.to = next.at
		}
		prefix := submatch(envPrefix(), body.text())
		for _, h := range body.find(settingField(), mostHits) {
			add(variable{name: strings.ToUpper(prefix + h.group(1)), where: h.where(), sample: unquote(strings.TrimSpace(h.group(2))), needed: !strings.Contains(h.group(0), "=")})
		}
	}
}

var (
	topLevel     = lazily(`(?m)^\S`)
	variableName = lazily(`^[A-Za-z_]\w*$`)
)

func unquote(text string) string { return strings.Trim(text, "\"'`") }

// The templates of the two servers, as a manifest writes them.
const (
	postgresURL = "{{.Postgres.URL}}"
	brokerURL   = "{{.Broker.URL}}"
	brokerAddr  = "{{.Broker.Addr}}"
	topicName   = "{{.Topic}}"
	streamName  = "{{.Stream}}"
	portNumber  = "{{.Port}}"
	localPort   = "127.0.0.1:{{.Port}}"
	// postgresOfJava is the address behind the name of a driver.
	postgresOfJava = ":postgresql://{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}"
)

var (
	driverURL = lazily(`^(?:postgres|postgresql)\+\w+://`)
	jdbcURL   = lazily(`^(jdbc|r2dbc):(?:pool:)?postgresql://`)
	natsPort  = lazily(`^[\w.-]+:(?:4222|6222)$`)
	// rabbitPort is that of AMQP; the one with TLS is not offered.
	rabbitPort = lazily(`^[\w.-]+:5672$`)
)

// nameWords is the name of a variable in its words, which are in capitals.
type nameWords struct {
	words  []string
	broker string // that it names, as by brokerNamed
}

func wordsOfName(name string) nameWords {
	return nameWords{strings.Split(strings.ToUpper(snake(name)), "_"), brokerNamed(strings.ToLower(name))}
}

func (n nameWords) has(words ...string) bool {
	return slices.ContainsFunc(n.words, func(w string) bool { return slices.Contains(words, w) })
}

func (n nameWords) last() string { return n.words[len(n.words)-1] }

// whose is what is left of a name without the words that any service may use for itself and its
// port: REDIS of REDIS_SERVER_PORT, nothing of HTTP_PORT. The other servers are too many for a list.
func (n nameWords) whose() string {
	own := []string{"PORT", "HTTP", "APP", "APPLICATION", "SERVER", "SERVICE", "API", "REST", "WEB", "BACKEND", "LISTEN", "BIND", "RUN",
		"ORDER", "ORDERS", "NODE", "EXPRESS", "FASTIFY", "NEST", "FLASK", "DJANGO", "FASTAPI", "UVICORN", "GUNICORN", "QUARKUS", "MICRONAUT"}
	return strings.Join(slices.DeleteFunc(slices.Clone(n.words), func(w string) bool { return slices.Contains(own, w) }), "_")
}

// template is what a variable has to hold, told by the kind of the broker, by its name and
// by a sample of its value; empty: not known.
func template(kind, variable, sample string) string {
	kind = cmp.Or(kind, natsKind)
	rabbit, nats := kind == rabbitKind, kind == natsKind
	name := wordsOfName(variable)
	words, has, last := name.words, name.has, name.last()
	if name.broker != "" && name.broker != kind || strings.HasPrefix(variable, "OUTBOXTEST_") {
		return ""
	}
	own := map[string]func(nameWords, string) (string, bool){kafkaKind: kafkaTemplate, sqsKind: sqsTemplate}[kind]
	if own != nil {
		if value, ok := own(name, sample); ok {
			return value
		}
	}
	switch low := strings.ToLower(sample); {
	case driverURL().MatchString(low):
		scheme, _, _ := strings.Cut(low, "://")
		return scheme + "://{{.Postgres.User}}:{{.Postgres.Password}}@{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}"
	case strings.HasPrefix(low, "postgres://"), strings.HasPrefix(low, "postgresql://"):
		return postgresURL
	case jdbcURL().MatchString(low):
		return urlOfJava(submatch(jdbcURL(), low))
	case strings.Contains(low, "dbname=") && strings.Contains(low, "host="):
		return "host={{.Postgres.Host}} port={{.Postgres.Port}} user={{.Postgres.User}} password={{.Postgres.Password}} dbname={{.Postgres.Database}} sslmode=disable"
	case nats && (strings.HasPrefix(low, "nats://") || strings.HasPrefix(low, "tls://")), rabbit && strings.HasPrefix(low, "amqp"):
		return brokerURL
	case nats && natsPort().MatchString(low), rabbit && rabbitPort().MatchString(low):
		return brokerAddr
	case strings.Contains(low, "://"):
		return "" // an address of something else
	}
	whole := strings.Join(words, "")
	switch {
	case has("REDIS", "VALKEY", "MONGO", "MONGODB", "MYSQL", "MARIADB", "CLICKHOUSE", "INFLUX", "DYNAMO"): // these have a DB too
		return ""
	case has("JDBC") && last == "URL":
		return urlOfJava("jdbc")
	case strings.HasPrefix(whole, "PG") && len(words) == 1:
		return partOf(strings.TrimPrefix(whole, "PG"), "Postgres")
	case has("DB", "DATABASE", "POSTGRES", "POSTGRESQL", "PG", "PSQL", "DATASOURCE", "SQLALCHEMY") || whole == "DSN":
		return partOf(last, "Postgres")
	case rabbit && (last == "EXCHANGE" || strings.HasSuffix(whole, "EXCHANGENAME")):
		return topicName
	case rabbit && (strings.HasSuffix(whole, "VHOST") || strings.HasSuffix(whole, "VIRTUALHOST")):
		return streamName
	case rabbit && (has("TOPIC", "SUBJECT", "STREAM", "MANAGEMENT", "QUEUE") || last == "KEY"):
		return "" // a key of its own routes, or something else
	case name.broker != "" && rabbit:
		return partOf(last, "Broker")
	case has("SUBJECT", "SUBJECTS", "TOPIC") && !has("PREFIX"):
		return topicName
	case has("STREAM"):
		return streamName
	case has("NATS", "BROKER", "JETSTREAM"):
		return partOf(last, "Broker")
	case last == "PORT" && name.whose() == "":
		return portNumber
	case slices.Contains([]string{"ADDR", "LISTEN", "BIND", "LISTEN_ADDR", "HTTP_ADDR", "BIND_ADDR", "SERVER_ADDR", "LISTEN_ADDRESS", "BIND_ADDRESS", "HTTP_LISTEN", "SERVER_ADDRESS", "HTTP_ADDRESS"}, strings.Join(words, "_")):
		return localPort
	case slices.Contains([]string{"HOST", "HTTP_HOST", "BIND_HOST", "LISTEN_HOST", "SERVER_HOST", "APP_HOST"}, strings.Join(words, "_")):
		return "127.0.0.1"
	}
	return ""
}

// urlOfJava is the address for a driver of Java. One of JDBC is kept from asking for TLS, which
// is all that a URL's own parameters would be needed for.
func urlOfJava(driver string) string {
	if driver == "jdbc" {
		return driver + postgresOfJava + "?sslmode=disable"
	}
	return driver + postgresOfJava
}

// partOf is the template of the part of an address that the last word of a name means.
func partOf(word, server string) string {
	field := ""
	switch word {
	case "URL", "URI", "DSN", "CONNECTION", "CONN", "SERVER", "SERVERS", "URLS", "", "NATS", "BROKER", "RABBITMQ", "AMQP":
		field = "URL"
	case "ADDR", "ADDRESS":
		field = "Addr"
		if server == "Postgres" {
			field = "URL"
		}
	case "HOST", "HOSTNAME":
		field = "Host"
	case "PORT":
		field = "Port"
	case "USER", "USERNAME", "LOGIN":
		field = "User"
	case "PASSWORD", "PASS", "PWD":
		field = "Password"
	case "NAME", "DB", "DATABASE", "DBNAME":
		if server == "Broker" {
			return ""
		}
		field = "Database"
	case "SSLMODE":
		return "disable"
	default:
		return ""
	}
	return "{{." + server + "." + field + "}}"
}
