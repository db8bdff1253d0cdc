// Package connector reads the JSON file with which a team deploys a connector of Debezium on Kafka Connect.
// It also points that configuration at the servers of a trial.
package connector

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	// MaxFileBytes limits the file, because its settings travel to the relay in one environment variable.
	MaxFileBytes = 32 << 10
	// defaultName is for a file that holds only the settings, because the name is then a part of the request's path.
	defaultName = "outbox"
)

// Connector is one connector with its settings.
type Connector struct {
	Name     string
	Settings map[string]string
}

// Parse reads the body of POST /connectors, which has a name and a config, or the body of PUT
// /connectors/NAME/config, which has only the settings.
func Parse(text []byte) (Connector, error) {
	if len(text) > MaxFileBytes {
		return Connector{}, fmt.Errorf("the file has more than %d KiB; name the JSON file of one connector", MaxFileBytes>>10)
	}
	var file map[string]json.RawMessage
	if err := json.Unmarshal(text, &file); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return Connector{}, fmt.Errorf("line %d is not JSON: %w", 1+bytes.Count(text[:syntax.Offset], []byte("\n")), err)
		}
		return Connector{}, errors.New(`the file is no JSON object; write {"name": "outbox", "config": {...}}`)
	}
	values := file
	if config, isWrapped := file["config"]; isWrapped {
		if values = nil; json.Unmarshal(config, &values) != nil {
			return Connector{}, errors.New(`"config" is no JSON object; write the connector's settings there`)
		}
	}
	c := Connector{Settings: map[string]string{}}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if string(values[key]) == "null" {
			continue
		}
		value, isScalar := textOfScalar(values[key])
		if !isScalar {
			return Connector{}, fmt.Errorf("%q is a list or an object; Kafka Connect takes a text, with commas between the items of a list", key)
		}
		c.Settings[key] = value
	}
	name, _ := textOfScalar(file["name"])
	c.Name = cmp.Or(name, c.Settings["name"], defaultName)
	return c, nil
}

// textOfScalar returns a JSON string, number or boolean as the text that Kafka Connect makes of it.
func textOfScalar(value json.RawMessage) (text string, isScalar bool) {
	if json.Unmarshal(value, &text) == nil {
		return text, true
	}
	if len(value) == 0 || value[0] == '{' || value[0] == '[' {
		return "", false
	}
	return string(value), true
}

// Problems says what keeps the connector from running in a trial, each with its fix. The database is the one that the
// manifest names, and the variables are those that it sets for the worker.
func (c Connector) Problems(d databases.Descriptor, variables map[string]string) (problems []string) {
	switch own, isKnown := c.Database(); {
	case !isKnown:
		return []string{fmt.Sprintf("connector.class is %q; for %s, outboxtest runs only %s", c.Settings[classKey], d.DisplayName, ClassFor(d.Kind))}
	case own.Kind != d.Kind:
		return []string{fmt.Sprintf("connector.class is %q, but the database is %s; write database: %s in the manifest, or use the class %s",
			c.Settings[classKey], d.DisplayName, own.Kind, ClassFor(d.Kind))}
	}
	if plugin := cmp.Or(c.Settings["plugin.name"], "decoderbufs"); d.Kind == databases.Postgres && plugin != "pgoutput" {
		problems = append(problems, fmt.Sprintf(`the connector decodes with %s, which is no part of PostgreSQL; write "plugin.name": "pgoutput"`, plugin))
	}
	return append(problems, RegistryProblems(c.Settings, variables)...)
}

var variableReference = lazyregexp.New(`^\$\{env:([^:}]+)\}$`)

// RegistryProblems names the settings that would lead a worker to a schema registry outside the trial. A converter
// writes its schemas to the registry, so the address of a real one must never be used.
func RegistryProblems(settings, variables map[string]string) (problems []string) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if !strings.HasSuffix(key, "registry.url") {
			continue
		}
		if name := variableReference.FindStringSubmatch(settings[key]); name == nil || variables[name[1]] == "" {
			problems = append(problems, key+" leads to a registry that is no part of the test; write ${env:REGISTRY_URL}, and set that variable in relay.env to the address of a side service")
		}
	}
	return problems
}

// Servers holds the addresses and the login of a trial's servers.
type Servers struct {
	Kind                                 databases.Kind
	Host, Port, User, Password, Database string
	KafkaAddr                            string
}

// PointedAt returns the connector's settings with the addresses and logins of a trial. The trial's servers have no
// TLS, and its Kafka is one broker without a login, so the settings that need more are replaced or left out.
func (c Connector) PointedAt(s Servers) map[string]string {
	settings := map[string]string{}
	for key, value := range c.Settings {
		switch {
		case IsSecuritySetting(key), key == "offsets.storage.topic":
		case strings.HasSuffix(key, "bootstrap.servers"):
			settings[key] = s.KafkaAddr
		case strings.HasSuffix(key, ".replication.factor"), strings.HasSuffix(key, ".min.insync.replicas"):
			settings[key] = "1"
		default:
			settings[key] = value
		}
	}
	maps.Copy(settings, map[string]string{
		"name": c.Name, "database.hostname": s.Host, "database.port": s.Port, "database.user": s.User, "database.password": s.Password,
	})
	if databases.Of(s.Kind).Dialect == databases.MySQLDialect {
		pointAtBinaryLog(settings, s)
	} else {
		settings["database.sslmode"], settings["database.dbname"] = "disable", s.Database
	}
	return settings
}

var (
	kafkaSecurityKey = lazyregexp.New(`(^|^admin\.|^(admin|producer|consumer)\.override\.|(^|\.)(producer|consumer)\.)(ssl\.|sasl\.|security\.protocol$)`)
	// The JDBC driver gets the keys of both prefixes, and prefers its own spellings to those in Debezium's URL.
	driverLoginKey = lazyregexp.New(`(?i)^(database|driver)\.(.*ssl.*|.*tls.*|.*(key|trust)store.*|verifyServerCertificate|user|password\d?|credentialType|` +
		`.*authenticationPlugin.*|.*publicKey.*|url|(pg)?(host|port)|pgdbname|socketFactory.*|socksProxy.*|localSocket|propertiesTransform)$`)
)

// IsSecuritySetting reports whether a setting is about TLS or about the login to the database or Kafka.
func IsSecuritySetting(key string) bool {
	return kafkaSecurityKey.MatchString(key) || driverLoginKey.MatchString(key)
}

var workerAddressKey = lazyregexp.New(`bootstrap\.servers$|^(admin\.)?listeners|^rest\.(advertised\.|host|port)|^(offset|config|status)\.storage\.(topic|replication\.factor)$`)

// IsFixedWorkerSetting reports whether a worker's setting is an address or a login, which only the harness may set.
func IsFixedWorkerSetting(key string) bool {
	return workerAddressKey.MatchString(key) || IsSecuritySetting(key)
}

// These texts begin the lines with which a worker's relay reports the end of its start. A worker whose connector has
// failed is up too: production would not restart it.
const (
	StreamingLine = "outboxtest: the connector is streaming"
	FailedLine    = "outboxtest: the worker runs, and reports FAILED"
	ReadyPattern  = "^(" + StreamingLine + "|" + FailedLine + ")"
)
