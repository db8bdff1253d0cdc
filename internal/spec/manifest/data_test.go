package manifest

import (
	"strings"
	"testing"
)

func TestTheDataFolderIsOnlyForProcessesOfThisMachine(t *testing.T) {
	for relay, isRefused := range map[string]bool{
		"{start: [r, '{{.Data}}']}":                      false,
		"{image: r, env: {A: '{{.Postgres.Database}}'}}": false,
		"{image: r, env: {A: '{{.Data}}'}}":              true,
	} {
		_, err := Load(written(t, strings.Replace(sound, "{start: [./relay], replicas: 2}", relay, 1)))
		if (err != nil) != isRefused || isRefused && !strings.Contains(err.Error(), "a container cannot see") {
			t.Errorf("%s: got %v", relay, err)
		}
	}
}
