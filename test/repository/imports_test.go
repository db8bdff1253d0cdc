package repository

import (
	"encoding/json"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/outboxtest/outboxtest"

// layers lists our packages from the bottom to the top. A package may import its own layer and the layers before it.
// A trailing /... matches a package and all below it.
var layers = []string{
	"faults",
	"internal/spec/... targets",
	"internal/host/...",
	"harness/scenario",
	"internal/history/...",
	"properties/...",
	"internal/wire/...",
	"internal/servers/...",
	"internal/explain/...",
	"internal/trial/...",
	"internal/sweep/...",
	// These are the stages of init.
	"internal/onboard/draft internal/onboard/survey internal/onboard/service/...",
	"internal/onboard/watch",
	"internal/onboard/supply",
	"internal/onboard/record",
	"internal/onboard/doctor",
	"internal/builtin/... targets/reference/...",
	"harness",
	"docs cmd/...",
	"tools/... test/...",
}

// plainData lists the packages that a pure package may import in addition to those of its rule.
const plainData = "faults internal/spec/... targets harness/scenario"

// purityRules narrows the layers for the packages that must work without servers, processes or each other. The first
// matching rule counts.
var purityRules = []struct{ importers, allowed, reason string }{
	{"internal/history/outboxrow", "", "the engines make changed rows, and must not come to know the history through them"},
	{"internal/history/... properties/...", "internal/history/... properties/...", "a history is judged without servers or targets"},
	{"internal/wire", "internal/wire/frame internal/wire/tlsend internal/host/backlog", "the proxy injects faults, and knows no target, no history and no protocol"},
	{"internal/wire/wiretest", "internal/wire/...", "the tests of all codecs drive a proxy in the same way"},
	{"internal/wire/...", "internal/wire/frame internal/wire/http1 internal/wire/sqlwire", "a codec is pure, and knows no proxy"},
	{"internal/servers/database/engines", "internal/host/... internal/wire/... internal/servers/database/...", "the table of engines joins servers and codecs, and does nothing else"},
	{"internal/servers/database/...", "internal/host/... internal/history/outboxrow internal/servers/server internal/servers/database/...", "a database knows no destination and no history"},
	{"internal/servers/destination/...", "internal/host/... internal/wire/... internal/servers/server internal/servers/destination/...", "a destination knows no database and no history"},
	{"internal/explain/...", "internal/history/... properties internal/explain/... internal/wire internal/wire/frame internal/host/atomicfile", "an explanation follows from what was recorded, and asks no server"},
	{"internal/sweep/plan/... internal/sweep/incident internal/sweep/meaning internal/sweep/shrink", "internal/history/... properties internal/sweep/plan/...", "scenarios are proposed from histories alone, and the caller executes them"},
	{"internal/onboard/service/hints", "", "a proposal follows from the folder's files alone"},
	{"internal/builtin/...", "internal/builtin/...", "a built-in outbox is an ordinary target, and cannot see the harness"},
}

// driverUsers lists the packages that may import each driver of a database, beside the outboxes that are under test.
var driverUsers = map[string]string{
	"github.com/jackc/":         "internal/servers/database/postgres internal/servers/database/pgbouncer",
	"github.com/go-sql-driver/": "internal/servers/database/mysql",
	"github.com/go-mysql-org/":  "internal/servers/database/mysql",
}

// mayUseDriver reports whether a package of ours may import a package of another module.
func mayUseDriver(importer, imported string) bool {
	for prefix, users := range driverUsers {
		if strings.HasPrefix(imported, prefix) {
			return matches(users+" internal/builtin/... targets/thirdparty/...", importer)
		}
	}
	return true
}

// matches reports whether one of the patterns, which are separated by spaces, matches the package.
func matches(patterns, pkg string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		prefix, withAllBelow := strings.CutSuffix(pattern, "/...")
		return pkg == prefix || withAllBelow && strings.HasPrefix(pkg, prefix+"/")
	})
}

func layerOf(pkg string) int {
	return slices.IndexFunc(layers, func(layer string) bool { return matches(layer, pkg) })
}

// whyForbidden returns why one package of ours may not import another, or "" if it may.
func whyForbidden(importer, imported string) string {
	switch {
	case layerOf(importer) < 0 || layerOf(imported) < 0:
		return "one of them is in no layer"
	case layerOf(imported) > layerOf(importer):
		return "that package is in a later layer"
	}
	for _, rule := range purityRules {
		if !matches(rule.importers, importer) {
			continue
		}
		if matches(plainData+" "+rule.allowed, imported) {
			return ""
		}
		return rule.reason
	}
	return ""
}

func TestTheImportRulesForbidSomething(t *testing.T) {
	for _, c := range []struct {
		importer, imported string
		forbidden          bool
	}{
		{"internal/sweep", "internal/trial", false},
		{"internal/trial/drain", "internal/sweep/plan", true},
		{"internal/sweep/plan", "internal/history", false},
		{"internal/sweep/plan", "internal/trial", true},
		{"internal/wire/pgwire", "internal/wire", true},
		{"internal/elsewhere", "faults", true},
	} {
		if why := whyForbidden(c.importer, c.imported); (why != "") != c.forbidden {
			t.Errorf("%s imports %s: %q", c.importer, c.imported, why)
		}
	}
	if driver := "github.com/jackc/pgx/v5"; mayUseDriver("internal/trial", driver) || !mayUseDriver("internal/servers/database/postgres", driver) {
		t.Error("the rule for drivers does not tell a trial from an engine")
	}
}

// dependOnAllFolders makes the test depend on every folder. Without it, go test
// would reuse a cached result from before a change.
func dependOnAllFolders(t *testing.T) {
	t.Helper()
	// The paths are absolute, because go test does not see that TestMain has left the package's folder.
	root, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	err = filepath.WalkDir(root, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == ".git" {
			return filepath.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPackagesImportOnlyWhatTheyMay(t *testing.T) {
	dependOnAllFolders(t)
	var stdout strings.Builder
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports", "./...")
	cmd.Stdout = &stdout
	cmd.Stderr = &strings.Builder{}
	if err := cmd.Run(); err != nil {
		t.Fatalf("list our packages: %v\n%s", err, cmd.Stderr)
	}
	checked := 0
	for decoder := json.NewDecoder(strings.NewReader(stdout.String())); ; {
		var p struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatalf("read the list of our packages: %v", err)
		}
		pkg := strings.TrimPrefix(p.ImportPath, module+"/")
		checked++
		for _, i := range p.Imports {
			other, ours := strings.CutPrefix(i, module+"/")
			if !ours {
				if !mayUseDriver(pkg, i) {
					t.Errorf("%s imports the driver %s: use internal/servers/database", pkg, i)
				}
				if i == "testing" && pkg != "harness" {
					t.Errorf("%s imports testing: only harness.Test needs it", pkg)
				}
				continue
			}
			if reason := whyForbidden(pkg, other); reason != "" {
				t.Errorf("%s imports %s, which it may not: %s", pkg, other, reason)
			}
		}
	}
	if checked < 10 {
		t.Fatalf("only %d packages were checked, so the list is incomplete", checked)
	}
}
