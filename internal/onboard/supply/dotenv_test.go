package supply

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestDotenvIsLeftToAProcessThatReadsIt(t *testing.T) {
	const all, onlyRedis = "map[CACHE:redis://cache MODE:safe]", "map[CACHE:redis://cache]"
	works, fails := &watch.Findings{}, &watch.Findings{Failure: &diagnosis.Failure{}}
	reads := &watch.Findings{DotenvReaders: []string{manifest.RoleApp}}
	for name, c := range map[string]struct {
		start  string
		starts []*watch.Findings
		want   string
	}{
		"it opens no file":           {"./mine", []*watch.Findings{works}, all},
		"it opens the file":          {"./mine", []*watch.Findings{reads, reads}, onlyRedis},
		"it needs the variables too": {"./mine", []*watch.Findings{reads, fails, reads}, all},
		"it fails much later":        {"./mine", []*watch.Findings{reads, reads, fails}, onlyRedis},
		"a Procfile exports them":    {"./api", []*watch.Findings{reads}, all},
	} {
		in := initIn(t, map[string]string{"Procfile": "web: ./api", ".env": "MODE=safe\nCACHE=redis://:word@cache"})
		if err := in.svc.Set(service.Start, c.start); err != nil {
			t.Fatal(err)
		}
		in.svc.Prepare(true)
		for _, f := range c.starts {
			if in.SettleDotenv(f) == "" {
				in.svc.LeaveDotenv(f.DotenvReaders, f.Failure != nil)
			}
		}
		if target, err := in.svc.Target(); err != nil || fmt.Sprint(target.App.Env) != c.want {
			t.Errorf("%s: got %v (%v)", name, target.App.Env, err)
		}
	}
}
