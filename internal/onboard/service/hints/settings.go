package hints

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/magiconair/properties"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Setting is an environment variable that the service may read. Its Value may be a secret.
type Setting struct {
	Name, Value, Source string
	Origin              Origin // zero if a manifest cannot refer to the value
	Template            string // leads the variable to the trial's database or broker; empty for any other variable
	IsLoaded            bool   // the service probably reads the file by itself
	PointsOutside       bool   // Value names another machine, or a server on this one that no Template replaces
	isPrivate           bool   // see [reader.notePrivateValues]
}

// Origin is a file of variables, or a service of a compose file.
type Origin struct {
	File, Service string
	// IsExample means that its values may still be to fill in.
	IsExample bool
}

// IsOwn reports whether the values are those with which the owner runs the service.
func (o Origin) IsOwn() bool { return o.File != "" && !o.IsExample }

// TemplateFor returns the template for a variable that is known only by its name, or "" if the name says too little.
func TemplateFor(name string, dialect databases.Dialect, kind brokers.Kind) string {
	return patterns{}.template(name, "", dialect, kind)
}

// ReadSettings returns the variables of a file that the user has named. Its path starts at dir.
func (f Folder) ReadSettings(dir, file string) (settings []Setting, _ error) {
	values, err := compose.ReadVariables(yamlfile.ResolvePath(dir, file))
	r := &reader{Folder: f, patterns: patterns{}, folder: manifest.Folder(dir), textByName: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		settings = append(settings, r.completed(Setting{Name: name, Value: values[name], Source: file, Origin: Origin{File: file}}))
	}
	return settings, err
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
		r.notePrivateValues(file)
		all = append(all, r.dotenvSettings(file)...)
	}
	for _, file := range append(r.files(`(^|/)application\.(properties|ya?ml)$`), r.files(`(^|/)application-\w+\.(properties|ya?ml)$`)...) {
		all = append(all, r.propertySettings(file)...)
	}
	for _, s := range r.services {
		if s.IsBuilt || !r.matches(serverImages, s.Image) {
			all = append(all, r.settingsOf(s)...)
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

func (r *reader) exampleOf(file string) string {
	return r.inFolder(compose.ExampleOf(r.absolute(file)))
}

func (r *reader) originOf(file string) Origin {
	return Origin{File: file, IsExample: r.matches(`example|sample|template|dist`, path.Base(file))}
}

// loadDotenv sets the variables of a folder's .env and .env.local, and reports whether it has such a file.
func (l *launch) loadDotenv(dir string) (isFound bool) {
	for _, name := range []string{compose.Dotenv, compose.Dotenv + ".local"} {
		if file := path.Join(dir, name); fs.ValidPath(file) && l.exists(file) && !l.isDir(file) {
			l.set(l.dotenvSettings(file)...)
			l.origins, isFound = append(l.origins, l.originOf(file)), true
		}
	}
	return isFound
}

func (l *launch) loadExample(dir string) {
	if file := path.Join(dir, compose.Dotenv); fs.ValidPath(file) {
		l.set(l.dotenvSettings(l.exampleOf(file))...)
	}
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

// dotenvSettings returns a file's variables in its order. A manifest that refers to an invalid file reports its error, so the values of an
// invalid example are copied.
func (r *reader) dotenvSettings(file string) []Setting {
	if settings, isRead := r.settingsByFile[file]; isRead || r.text(file) == "" {
		return settings
	}
	values, err := compose.ReadVariables(r.absolute(file))
	origin, isLoaded := r.originOf(file), r.matches(`^\.env(\.(local|dev|development))*$`, path.Base(file))
	if r.NamesByOrigin[origin] = slices.Sorted(maps.Keys(values)); err != nil && origin.IsExample {
		origin = Origin{}
	}
	var settings []Setting
	for i, line := range strings.Split(r.text(file), "\n") {
		name := r.compiled(`^\s*(?:export\s+)?([^\s=:]*)`).FindStringSubmatch(line)[1]
		if value, ok := values[name]; ok {
			settings = append(settings, Setting{Name: name, Value: value, Source: fmt.Sprint(file, ":", i+1), Origin: origin, IsLoaded: isLoaded})
			delete(values, name)
		}
	}
	r.settingsByFile[file] = settings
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
	hosts := manifest.ServerIn(s.Name, s.Value)
	return hosts != "" && (s.Template == "" || !p.matches(`^((localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1\])(:\d*)?(, *|$))+$`, hosts))
}
