package manifest

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// A manifest can write these words instead of a mapping, as in "schema: by app" and "ready: port".
const (
	schemaByAppShorthand      = "by app"
	schemaByConsumerShorthand = "by consumer"
	readyPortShorthand        = "port"
	readySubscribedShorthand  = "subscribed"
)

const readyKeySyntaxHint = `write "GET /path" for a 2xx response, "port" for a port that accepts connections, "subscribed" for a consumer that has asked for messages, or {log: REGEXP} for a line in the log; leave the key out if there is nothing to wait for`

// shorthandFormOf returns the shorthand that a manifest may use for a struct, such as a list or a single word
// instead of a mapping.
func shorthandFormOf(pointer any) (form yamlfile.ShorthandForm) {
	switch v := pointer.(type) {
	case *Command:
		form.ListKey, form.Hint = "run", "write each command as a list of its words: [[go, build, ./...]]"
	case *Schema:
		form.ListKey = "files"
		form.Hint = `write a list of SQL files: [db/schema.sql], a migration command: {run: [./migrate, '{{.Postgres.URL}}']}, or "by app" if the app makes its tables when it starts`
		form.SetFromWord = func(word string) bool {
			v.ByApp, v.ByConsumer = word == schemaByAppShorthand, word == schemaByConsumerShorthand
			return v.ByApp || v.ByConsumer
		}
	case *Settings:
		form.Hint = settingsHint
		form.SetFromWord = func(word string) bool {
			v.File = word
			return true
		}
	case *Database:
		form.Hint = `say how its tables are created: {schema: [stock.sql]}, or {schema: by consumer}`
	case *DatabaseServer:
		form.Hint = `write the kind, such as "database: mysql", or a mapping: {kind: mysql, settings: {sql_mode: ""}}`
		form.SetFromWord = func(word string) bool {
			v.Kind = word
			return true
		}
	case *Relay:
		form.Hint = `write "relay: app" if the app's process publishes too, or "relay: {start: [./relay]}"`
		form.SetFromWord = func(word string) bool {
			v.InApp = word == RoleApp
			return v.InApp
		}
	case *Debezium:
		form.Hint = debeziumHint
		form.SetFromWord = func(word string) bool {
			v.Connector = word
			return true
		}
	case *Broker:
		form.Hint = `write the kind, such as "broker: kafka", or a mapping: {kind: kafka, topics: [orders]}`
		form.SetFromWord = func(word string) bool {
			v.Kind = word
			return true
		}
	case *Queue:
		form.SetFromWord = func(word string) bool {
			v.Type = word
			return true
		}
	case *Ready:
		form.Hint = readyKeySyntaxHint
		form.SetFromWord = func(word string) bool {
			v.Port, v.Subscribed = word == readyPortShorthand, word == readySubscribedShorthand
			if strings.HasPrefix(word, "GET /") && !hasSpaceOrControlChar(word[len("GET "):]) {
				v.Get = word[len("GET "):]
			}
			return v.Port || v.Subscribed || v.Get != ""
		}
	case *Format:
		form.Hint, form.SetFromWord = formatKeySyntaxHint, v.setFromWord
	case *Alarm:
		form.Hint = `write a rule and its time: {sql: SELECT ..., within: 10m}`
	case *SetupStep:
		form.Hint = setupStepHint
	case *Request:
		form.Hint = `write a request: {http: POST /orders, body: '{"ref": "{{.Order}}"}'}`
	}
	return form
}
