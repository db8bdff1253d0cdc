package hints

import (
	"testing"
	"testing/fstest"
)

func TestSeeds(t *testing.T) {
	for want, folder := range map[string]fstest.MapFS{
		"npm run db:seed":              {"package.json": {Data: []byte(`{"scripts":{"db:seed":"node seed.js"}}`)}},
		".venv/bin/python -m app.seed": {".venv/bin/python": {}, "app/seed.py": {Data: []byte(`if __name__ == "__main__":`)}},
		"db/seed.sql":                  {"db/seed.sql": {}},
		"":                             {".venv/bin/python": {}, "app/seed.py": {}, "migrations/002_seed.sql": {}},
	} {
		if got, err := readCopy(t, folder); err != nil || got.Seed != want {
			t.Errorf("got %q and %v, want %q", got.Seed, err, want)
		}
	}
}
