package watch

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestDotenvIsLeftToAProcessThatReadsIt(t *testing.T) {
	const all, onlyRedis = "map[CACHE:redis://cache MODE:safe]", "map[CACHE:redis://cache]"
	works, fails := &Findings{}, &Findings{Failure: &diagnosis.Failure{}}
	reads := &Findings{dotenvReaders: []string{manifest.RoleApp}}
	for name, c := range map[string]struct {
		start  string
		starts []*Findings
		want   string
	}{
		"it opens no file":           {"./mine", []*Findings{works}, all},
		"it opens the file":          {"./mine", []*Findings{reads, reads}, onlyRedis},
		"it needs the variables too": {"./mine", []*Findings{reads, fails, reads}, all},
		"it fails much later":        {"./mine", []*Findings{reads, reads, fails}, onlyRedis},
		"a Procfile exports them":    {"./api", []*Findings{reads}, all},
	} {
		in := initIn(t, map[string]string{"Procfile": "web: ./api", ".env": "MODE=safe\nCACHE=redis://:word@cache"})
		if err := in.Set(Start, c.start); err != nil {
			t.Fatal(err)
		}
		in.Prepare(true)
		for _, f := range c.starts {
			if in.settleDotenv(f) == "" {
				in.leaveDotenv(f)
			}
		}
		if target, err := in.Target(); err != nil || fmt.Sprint(target.App.Env) != c.want {
			t.Errorf("%s: got %v (%v)", name, target.App.Env, err)
		}
	}
}
