package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestSettingsAreReadFromTheUsersFiles(t *testing.T) {
	const services = "services: {a: {image: a, environment: {MODE: '{{$TAG}}', DB: 'postgres://db/a'}}, b: {image: b, env_file: gone.env}}"
	for relay, want := range map[string]string{
		"settings: [shop.env, .env], env: {LOG: all}}":                                 "map[DB_PASSWORD:secret FROM_FILE:yes LOG:all TAG:7]",
		"settings: [{file: shop.env, only: [LOG]}]}":                                   "map[LOG:debug]",
		"settings: [{file: compose.yml, service: a, except: [DB]}]}":                   `map[MODE:{{"{{"}}7}}]`,
		"settings: [{file: compose.yml, service: a}]}\nisolate: true":                  "map[DB:postgres://db/a MODE:",
		"settings: [{file: compose.yml, service: a}], env: {DB: '{{.Database.URL}}'}}": "map[DB:{{.Database.URL}} MODE:",
		"settings: [{file: compose.yml, service: a}]}":                                 "compose.yml points to your own servers with DB, and",
		"settings: [{file: compose.yml, service: b}]}":                                 "relay.settings[0]: there is no file gone.env; create it",
		"settings: [{file: compose.yml, service: c}]}":                                 `compose.yml has no service "c"`,
		"settings: [compose.yml]}":                                                     settingsHint,
		"settings: [relay/Dockerfile]}":                                                "relay/Dockerfile: line 1 is not a valid NAME=value",
	} {
		target, err := Load(composeFiles(t, "replicas: 2}", relay, services))
		if got := fmt.Sprint(target.Relay.Env, err); !strings.Contains(got, want) {
			t.Errorf("%s:\ngot  %s\nwant %s", relay, got, want)
		}
	}
}
