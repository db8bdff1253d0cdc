package hints

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/magiconair/properties"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Setting is an environment variable that the service may read. Its Value may be a secret.
type Setting struct {
	Name, Value, Source string
	Template            string // leads the variable to the trial's database or broker; empty for any other variable
	IsLoaded            bool   // the service probably reads the file by itself
	PointsOutside       bool   // Value names another machine, or a server on this one that no Template replaces
	isPrivate           bool   // see [reader.notePrivateValues]
}

// TemplateFor returns the template for a variable that is known only by its name, or "" if the name says too little.
func TemplateFor(name string, dialect databases.Dialect, kind brokers.Kind) string {
	return patterns{}.template(name, "", dialect, kind)
}

// PortVariables returns the variables that hold the service's own port. Their Template has {{.Port}} in its place.
func (f Folder) PortVariables(port int) (found []Setting) {
	p := patterns{}
	for _, s := range f.Settings {
		host, ok := strings.CutSuffix(s.Value, strconv.Itoa(port))
		if ok && s.Template == "" && p.matches(`^((http://)?(localhost|127\.0\.0\.1|0\.0\.0\.0|\[::\]|[*+])?:)?$`, host) && (host != "" || strings.Contains(strings.ToUpper(s.Name), "PORT")) {
			s.Template, s.PointsOutside = host+"{{.Port}}", false
			found = append(found, s)
		}
	}
	return found
}

// Topics returns the topics that the settings name, except those for retries and dead letters, which hold no new events.
func (f Folder) Topics() (topics []string) {
	p := patterns{}
	for _, s := range f.Settings {
		isName := p.matches(`^[A-Za-z][\w.-]*$`, s.Value) && !p.matches(`^(?i:true|false)$`, s.Value)
		if isName && p.matches(`(?i)topic`, s.Name) && !p.matches(`(?i)dl[qt]|dead|retry|prefix|suffix|policy`, s.Name) {
			topics = append(topics, s.Value)
		}
	}
	return topics
}

// declaredSettings returns the variables in all files. A name may appear several times.
func (r *reader) declaredSettings() (all []Setting) {
	for _, file := range r.files(variablesFile) {
		all = append(all, r.dotenvSettings(file)...)
	}
	for _, file := range append(r.files(`(^|/)application\.(properties|ya?ml)$`), r.files(`(^|/)application-\w+\.(properties|ya?ml)$`)...) {
		all = append(all, r.propertySettings(file)...)
	}
	for _, s := range r.services {
		for _, name := range slices.Sorted(maps.Keys(s.Env)) {
			if s.IsBuilt || !r.matches(serverImages, s.Image) {
				all = append(all, Setting{Name: name, Value: s.Env[name], Source: r.source(s.file, s.Name+":", name)})
			}
		}
	}
	return all
}

func (r *reader) findSettings() {
	all := r.declaredSettings()
	r.Broker, r.BrokerSource = r.findBroker(all)
	all, indexByName := append(all, r.impliedSettings()...), map[string]int{}
	for _, s := range all {
		s = r.completed(s)
		if i, ok := indexByName[s.Name]; !ok && r.matches(`^[A-Za-z_]\w*$`, s.Name) {
			indexByName[s.Name], r.Settings = len(r.Settings), append(r.Settings, s)
		} else if ok && s.weight() > r.Settings[i].weight() {
			r.Settings[i] = s
		}
	}
}

// completed adds what follows from a setting's name and value.
func (r *reader) completed(s Setting) Setting {
	s.Template = r.template(s.Name, s.Value, r.Dialect, r.Broker)
	if s.Template != "" && r.matchesHint(hintsOf(r.Broker).NodeLibrariesWithoutURLLogin, r.text("package.json")) {
		s.Template = strings.Replace(s.Template, brokerURL, brokers.Of(r.Broker).ClientURLScheme+"://"+brokerAddr, 1)
	}
	s.PointsOutside, s.isPrivate = r.pointsOutside(s), s.Template == "" && r.hasPrivateValue(s.Value)
	return s
}

const variablesFile = `(^|/)(\.env[\w.-]*|[\w-]+\.env|env\.(example|sample))$`

// exampleOf returns the file that a developer copies to get this file of variables, or "".
func (r *reader) exampleOf(file string) string {
	dir := path.Dir(file)
	for _, name := range []string{file + ".example", file + ".sample", file + ".template", file + ".dist", file + "-example", file + "_example", dir + "/.env.example", dir + "/env.example", dir + "/example.env"} {
		if r.exists(path.Clean(name)) {
			return path.Clean(name)
		}
	}
	return ""
}

// settingsOrExample returns the variables of a file's example, and then its own. A file outside the folder is not read.
func (r *reader) settingsOrExample(file string) []Setting {
	if !fs.ValidPath(file) {
		return nil
	}
	r.notePrivateValues(file)
	return append(r.dotenvSettings(r.exampleOf(file)), r.dotenvSettings(file)...)
}

// weight chooses among the settings of one name. One that would lead the service outside must not be hidden.
func (s Setting) weight() int {
	return -slices.Index([]bool{s.IsLoaded && s.PointsOutside, s.IsLoaded && s.Value != "", s.Template != "" && s.Value != "", true}, true)
}

// impliedSettings returns the variables that Spring Boot and a broker's clients read although no file names them.
func (r *reader) impliedSettings() (implied []Setting) {
	add := func(source, names string) {
		for name := range strings.FieldsSeq(names) {
			implied = append(implied, Setting{Name: name, Value: map[string]string{"SERVER_PORT": "8080"}[name], Source: source})
		}
	}
	add(r.BrokerSource, hintsOf(r.Broker).ImpliedVariables)
	for _, file := range r.files(`^(pom\.xml|build\.gradle(\.kts)?)$`) {
		if source := r.source(file, "springframework"); strings.Contains(r.text(file), "springframework") {
			add(source, "SERVER_PORT SPRING_DATASOURCE_URL SPRING_DATASOURCE_USERNAME SPRING_DATASOURCE_PASSWORD")
			add(source, hintsOf(r.Broker).SpringVariables)
		}
	}
	return implied
}

// dotenvSettings reads each line alone, so that one bad line does not hide the others.
func (r *reader) dotenvSettings(file string) (settings []Setting) {
	isLoaded, earlier := r.matches(`^\.env(\.(local|dev|development))*$`, path.Base(file)), map[string]string{}
	for i, line := range strings.SplitN(r.text(file), "\n", maxValues) {
		values, _ := dotenv.UnmarshalWithLookup(strings.SplitN(line, "\n", 2)[0], func(name string) (string, bool) { return earlier[name], true })
		for name, value := range values {
			if len(values) == 1 && strings.Contains(line, "=") {
				earlier[name] = value[:min(len(value), 4096)] // values that repeat earlier ones could otherwise grow without end
				settings = append(settings, Setting{Name: name, Value: value, Source: fmt.Sprint(file, ":", i+1), IsLoaded: isLoaded})
			}
		}
	}
	return settings
}

// propertySettings returns the variable that overrides each property, and the variables in ${NAME:default}.
func (r *reader) propertySettings(file string) (settings []Setting) {
	var leaves []leaf
	if loader := (properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}); path.Ext(file) != ".properties" {
		leaves = r.yamlLeaves(file)
	} else if loaded, err := loader.LoadBytes([]byte(r.text(file))); err == nil {
		for _, key := range loaded.Keys()[:min(loaded.Len(), maxValues)] {
			leaves = append(leaves, leaf{[]string{key}, loaded.GetString(key, "")})
		}
	}
	placeholder := r.compiled(`\$\{([\w.-]+)(?::([^{}]*))?\}`)
	for _, l := range leaves {
		key, value := strings.Join(l.keys, "."), placeholder.ReplaceAllString(placeholder.ReplaceAllString(l.value, "$2"), "$2")
		s := Setting{Name: strings.ToUpper(strings.NewReplacer(".", "_", "-", "").Replace(key)), Value: value, Source: r.source(file, l.keys...), IsLoaded: true}
		settings = append(settings, s)
		for _, m := range placeholder.FindAllStringSubmatch(l.value, 10) {
			settings = append(settings, Setting{Name: m[1], Value: m[2], Source: s.Source, IsLoaded: true})
		}
	}
	return settings
}

const (
	database              brokers.Kind = "database" // only [patterns.serverOf] returns it
	brokerURL, brokerAddr              = "{{.Broker.URL}}", "{{.Broker.Addr}}"
	anyAddress                         = `^(jdbc:|[\w+:]+://)|@tcp\(`
	serverImages                       = `postg|timescale|pg|kafka|^cp-|redpanda|zookeeper|debezium|connect|console|rabbit|nats|elastic|localstack|redis|mongo|mysql|maria|percona|phpmyadmin|grafana|keycloak|kong|exporter|flyway|liquibase`
)

// serverOf returns the server that a variable is about, or "" for another. A name such as BROKER_URL is about the given kind.
func (p patterns) serverOf(name, value string, dialect databases.Dialect, kind brokers.Kind) brokers.Kind {
	name, isOther := strings.ToUpper(name), p.matches(anyAddress, value)
	address, ownNames, otherNames := postgresAddress, `POSTGRES|(^|_)(PG|PSQL)`, `MYSQL|MARIADB`
	if dialect == databases.MySQLDialect {
		address, ownNames, otherNames = mysqlAddress, otherNames, ownNames
	}
	broker, isBroker := p.brokerOf(name, value, kind)
	switch {
	case broker.MayBeCache:
		return kind
	case p.matches(`(^|_)TEST|MGMT|MANAGEMENT|PROMETHEUS|METRICS|MONITOR|EXPORTER|REGISTRY|ZOOKEEPER|_UI_|PGADMIN|REDIS|MONGO|INFLUX|CLICKHOUSE|DYNAMO|S3|SNS|JPA|PROXY|`+otherNames, name):
	case p.matches(address, value):
		return database
	case isBroker:
		return broker.Kind
	case !isOther && p.matches(ownNames+`|(^|_)(DB|DATABASE|DATASOURCE|JDBC)`, name):
		return database
	case !isOther && p.matches(`(^|_)(BROKERS?|MQ)(_|$)`, name):
		return kind
	}
	return ""
}

// template returns what a variable must hold in a trial with this kind of broker, or with any if the kind is empty.
func (p patterns) template(name, value string, dialect databases.Dialect, kind brokers.Kind) string {
	owner, name := p.serverOf(name, value, dialect, kind), strings.ToUpper(name)
	is := func(pattern string) bool { return p.matches(pattern, name) }
	of := map[bool]string{true: "{{.Database.", false: "{{.Broker."}[owner == database]
	special := p.specialTemplate(hintsOf(owner), name, value)
	isURL, hasPort := strings.Contains(value, "://"), p.matches(`^[\w.-]+:\d+(,|$)`, value)
	isWholeAddress := isURL || strings.Contains(value, "@tcp(") || strings.Contains(value, "=") && !is(`PASS|PWD`) || value == "" && is(`(URL|URI|DSN|CONNECTION_STRING)$`)
	switch {
	case owner == "" || owner != database && kind != "" && owner != kind || p.matches(`^(true|false)$`, value):
	case special != "":
		return special
	case owner == database && isWholeAddress && dialect == databases.MySQLDialect:
		return p.mysqlTemplate(name, value)
	case owner == database && isWholeAddress:
		return p.postgresTemplate(name, value)
	case isURL, owner != database && is(brokers.AddressName) && value == "":
		return brokerURL + p.brokerParameters(value)
	case hasPort && !is(`PASS|PWD`):
		return of + "Host}}:" + of + "Port}}"
	case is(`(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$`):
		return of + "Host}}"
	case is(`(^|_|PG|DB)PORT$`):
		return of + "Port}}"
	case hintsOf(owner).HasNoLogin:
	case is(`(USER|USER_?NAME|LOGIN)$`):
		return of + "User}}"
	case is(`(PASS|PASSWORD|PASSWD|PWD)$`):
		return of + "Password}}"
	case owner == database && is(`(DB|DATABASE|(DB|DATABASE|POSTGRES|PG|MYSQL)_?NAME)$`):
		return of + "Name}}"
	case owner == database && dialect == databases.PostgresDialect && is(`SSL_?MODE$`):
		return "disable"
	}
	return ""
}

func (p patterns) pointsOutside(s Setting) bool {
	name, hosts := strings.ToUpper(s.Name), p.compiled(`(?i)(?:://(?:[^/\s]*@)?(?:tcp\()?|\bhost=|\bserver=|@tcp\()([^/?\s;)]+)|^([\w.-]*[a-z][\w.-]*:\d{2,5}(?:,.*)?|[\d.]{7,}:\d+)$`).FindStringSubmatch(s.Value)
	if hosts == nil && p.matches(`(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$`, name) && !p.matches(`V(IRTUAL_?)?HOST$`, name) && p.matches(`^[\w.-]*[a-z.][\w.-]*$`, s.Value) {
		hosts = []string{"", s.Value, ""}
	}
	isOwn := p.matches(`CORS|ORIGIN|ALLOWED|LISTEN|BIND|PASSWORD$|^((APP|HTTP|GRPC|SERVER|API)_)?(HOST|ADDR|ADDRESS)$`, name)
	return hosts != nil && !isOwn && (s.Template == "" || !p.matches(`^((localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1\])(:\d*)?(, *|$))+$`, hosts[1]+hosts[2]))
}
