package propose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"
)

const aService = `@app.post("/orders")
def place():
    body = request.get_json()
    db.run("INSERT INTO orders (ref) VALUES (%s)", body["ref"])
if __name__ == "__main__":
    main()
`

// TestHostileFolder looks at what a folder can hold to hurt: a link that leads round in
// it, one that leads out, a pipe that nobody writes to, a file that is no text, one that
// is large, one that is closed, and names that would break a manifest.
func TestHostileFolder(t *testing.T) {
	dir := t.TempDir()
	outside := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	write("service.py", aService)
	write("deep/binary.py", "CREATE TABLE orders (secret text)\x00")
	write("deep/latin1.sql", "CREATE TABLE orders (caf\xe9 text)")
	write("deep/huge.sql", "CREATE TABLE orders (huge text);"+strings.Repeat("-- \n", 1<<20))
	write("deep/one-line.js", "app.post('/minified', x);"+strings.Repeat("x", 1<<16))
	write("deep/{{.Bad}}.sql", "CREATE TABLE orders (template text);")
	write("deep/a\nb: c.sql", "CREATE TABLE orders (newline text);")
	write("node_modules/x/schema.sql", "CREATE TABLE orders (foreign text);")
	if err := os.WriteFile(filepath.Join(outside, "schema.sql"), []byte("CREATE TABLE orders (outside text);"), 0o644); err != nil {
		t.Fatal(err)
	}
	for from, to := range map[string]string{"loop": ".", "deep/up": "..", "out": outside, "schema.sql": filepath.Join(outside, "schema.sql"), "dangling.py": "nowhere"} {
		if err := os.Symlink(to, filepath.Join(dir, from)); err != nil {
			t.Fatal(err)
		}
	}
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe.py"), 0o644); err != nil {
		t.Fatal(err)
	}
	p := look(t, os.DirFS(dir))
	if len(p.t.files) != 1 || p.t.files[0].path != "service.py" {
		for _, s := range p.t.files {
			t.Errorf("it read %s", s.path)
		}
	}
	if got := p.Value(Order); !strings.HasPrefix(got, "POST /orders ") {
		t.Errorf("the order is %q", got)
	}
}

// TestLargeFolder: of very many files a part is looked at, soon, and that is said.
func TestLargeFolder(t *testing.T) {
	folder := fstest.MapFS{"service.py": {Data: []byte(aService)}}
	for i := range mostEntries + 1000 {
		folder[fmt.Sprintf("data/%06d.py", i)] = &fstest.MapFile{Data: []byte("x = 1\n")}
	}
	p := look(t, folder)
	if n := len(p.t.files); n < 1000 || n > mostEntries {
		t.Errorf("it read %d files", n)
	}
	if !strings.Contains(p.render("x.yaml"), "This folder is large: only the first 20000 names") {
		t.Errorf("the manifest does not say what was left out")
	}
	if p.Value(Order) == "" {
		t.Error("what lies at the top was left out")
	}
}

func TestLargeTextAndDepth(t *testing.T) {
	folder := fstest.MapFS{"service.py": {Data: []byte(aService)}}
	// A Dockerfile counts to the bound as every source does, and no pattern is looked for in it.
	large := &fstest.MapFile{Data: []byte(strings.Repeat(strings.Repeat("x", 1023)+"\n", mostFile/1024))}
	for i := range mostText/mostFile + 1 {
		folder[fmt.Sprintf("z/Dockerfile.%d", i)] = large
	}
	if p := look(t, folder); !strings.Contains(p.t.partly, "MiB") || p.Value(Order) == "" {
		t.Errorf("%q, %q", p.t.partly, p.Value(Order))
	}
	folder = fstest.MapFS{"service.py": {Data: []byte(aService)}, strings.Repeat("d/", 30) + "schema.sql": {Data: []byte("CREATE TABLE orders (ref text)")}}
	if p := look(t, folder); !strings.Contains(p.t.partly, "deep") || p.Value(Schema) != "" {
		t.Errorf("%q, %q", p.t.partly, p.Value(Schema))
	}
}

func TestALookCanBeInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Look(ctx, fstest.MapFS{"a.py": {}}, "x"); !errors.Is(err, context.Canceled) {
		t.Errorf("it ended with %v", err)
	}
	if _, err := Look(t.Context(), os.DirFS(filepath.Join(t.TempDir(), "nowhere")), "x"); err == nil {
		t.Error("a folder that is not there was looked at")
	}
}

// TestWorkGrowsWithTheText: over texts that were made to be slow, four times the text is
// about four times the work, and not the sixteen of a pattern that begins anew at every line.
func TestWorkGrowsWithTheText(t *testing.T) {
	for name, text := range map[string]func(times int) string{
		"brackets.sql": func(n int) string { return "CREATE TABLE orders " + strings.Repeat("(", n*25_000) },
		"tables.sql":   func(n int) string { return strings.Repeat("CREATE TABLE orders (a text);\n", n*250) },
		"calls.py":     func(n int) string { return aService + strings.Repeat("json.dumps({\n", n*500) },
		"routes.js":    func(n int) string { return strings.Repeat("app.post('/orders', create)\n", n*250) },
		"routes.go": func(n int) string {
			return "package main\nfunc main() {}\n" + strings.Repeat("mux.HandleFunc(\"POST /orders\", create)\n", n*250)
		},
		"servers.js": func(n int) string { return strings.Repeat("http.createServer(JSON.parse(a) || place(o)\n", n*2000) },
		"words.go": func(n int) string {
			return "package main\nfunc main() {}\n" + strings.Repeat("switch os.Args[1] { case \"relay\":\n", n*2000)
		},
		"quotes.py":    func(n int) string { return aService + strings.Repeat("nats.publish('\n", n*500) },
		"compose.yaml": func(n int) string { return "services: {a: &a [1]}\n" + strings.Repeat("x: &b [*a, *a]\n", n*2500) },
		"deep.yml":     func(n int) string { return "services: " + strings.Repeat("[", n*25_000) },
		"pom.xml":      func(n int) string { return strings.Repeat("<a>", n*25_000) },
		"package.json": func(n int) string { return strings.Repeat("[", n*25_000) },
		"inserts.py": func(n int) string {
			return aService + strings.Repeat("INSERT INTO orders (ref) VALUES (%s)\n", n*250)
		},
	} {
		work := func(times int) time.Duration {
			folder := fstest.MapFS{name: {Data: []byte(text(times))}, "go.mod": {Data: []byte("module x\n")}}
			before := worked(t)
			p := look(t, folder)
			p.render("x")
			return worked(t) - before
		}
		one, four := work(1), work(4)
		// Below that the clock of the processor and the garbage collector are most of it.
		const noise = 100 * time.Millisecond
		if four > 9*max(one, noise) {
			t.Errorf("%s takes %v of a processor, and %v when it is four times as long", name, one, four)
		}
		t.Logf("%s takes %v, and %v when it is four times as long", name, one, four)
	}
}

// worked is how long this process has had a processor: how busy the machine is does not
// count.
func worked(t *testing.T) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
