//go:build containers

package command

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	marketRequest = `curl localhost:18000/orders -d '{"ref":"a1"}'`
	shopRequest   = `curl localhost:8080/orders -d '{"reference":"a","customer":"ann","quantity":1}'`
	shopExample   = "../../docs/examples/shop"
	nobody        = 65534
)

func pythonImage() string {
	return cmp.Or(os.Getenv("OUTBOXTEST_TEST_PYTHON_IMAGE"), "python:3.15-slim")
}

func pgvectorImage() string {
	return cmp.Or(os.Getenv("OUTBOXTEST_TEST_PGVECTOR_IMAGE"), "pgvector/pgvector:pg16")
}

// project is a folder with a compose file, and a user with a cache folder of their own.
type project struct {
	testing.TB
	home, dir string
	env       []string
	user      *syscall.Credential // nil for the user of the test
	// wrap may change a command before it starts.
	wrap func(*exec.Cmd)
}

// newProject copies folders by their places in the project. All users can reach it, and the command in it.
func newProject(t testing.TB, sourceByPlace map[string]string) *project {
	t.Helper()
	home, err := os.MkdirTemp("", "outboxtest-project-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	p := &project{TB: t, home: home, dir: filepath.Join(home, "project")}
	p.env = []string{"TMPDIR=", "XDG_CACHE_HOME=" + filepath.Join(home, "cache"), "BASE_IMAGE=" + pythonImage()}
	binary, err := exec.LookPath("outboxtest")
	err = errors.Join(err, os.Chmod(home, 0o755), os.Link(binary, filepath.Join(home, "outboxtest")))
	for place, source := range sourceByPlace {
		err = errors.Join(err, os.CopyFS(filepath.Join(p.dir, place), os.DirFS(source)))
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func newMarket(t *testing.T) *project {
	p := newProject(t, map[string]string{".": "testdata/market", "app/vendor": shopExample + "/vendor"})
	const store = "outboxtest-test-store"
	p.env = append(p.env, "STORE_IMAGE="+store, "DATABASE_IMAGE="+pgvectorImage())
	if out, err := exec.Command("docker", "build", "-t", store, "--build-arg", "BASE="+pythonImage(), "testdata/market/store").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := os.Chmod(filepath.Join(p.dir, "uploads"), 0o777); err != nil {
		t.Fatal(err)
	}
	return p
}

// newShop returns the tutorial's shop, which also runs on this machine.
func newShop(t testing.TB) *project {
	p := newProject(t, map[string]string{".": shopExample})
	if err := os.Remove(filepath.Join(p.dir, "Procfile")); err != nil {
		t.Fatal(err)
	}
	p.write(".dockerignore", ".outboxtest\noutbox*\n")
	p.write("Dockerfile", "FROM "+pythonImage()+"\nWORKDIR /app\nCOPY . .\nRUN python3 -m compileall -q .\nCMD [\"python3\", \"service.py\"]\n")
	p.write("compose.yaml", `services:
  api: {build: ., ports: ['8080:8080'], environment: {DATABASE_URL: 'postgres://shop@db/shop', NATS_URL: 'nats://nats:4222'}}`)
	return p
}

func (p *project) write(name, text string) {
	p.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644); err != nil {
		p.Fatal(err)
	}
}

// giveToOrdinaryUser changes nothing unless the test runs as root. That user gets the group of the engine's socket.
func (p *project) giveToOrdinaryUser() {
	p.Helper()
	if os.Geteuid() != 0 {
		return
	}
	var socket syscall.Stat_t
	err := syscall.Stat(strings.TrimPrefix(cmp.Or(os.Getenv("DOCKER_HOST"), "/var/run/docker.sock"), "unix://"), &socket)
	err = errors.Join(err, filepath.WalkDir(p.dir, func(path string, _ fs.DirEntry, _ error) error { return os.Lchown(path, nobody, nobody) }))
	if err := errors.Join(err, os.Chown(p.home, nobody, nobody)); err != nil {
		p.Fatal(err)
	}
	p.user = &syscall.Credential{Uid: nobody, Gid: nobody, Groups: []uint32{socket.Gid}}
	p.env = append(p.env, "HOME="+p.home, "PATH=/usr/bin:/bin")
}

func (p *project) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.Context(), filepath.Join(p.home, "outboxtest"), args...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = p.dir, slices.Concat(os.Environ(), p.env), &syscall.SysProcAttr{Credential: p.user}
	if p.wrap != nil {
		p.wrap(cmd)
	}
	return cmd
}

// expect runs the command, and looks for the texts in its output. Any space in them may be the end of a line.
func (p *project) expect(status int, args []string, texts ...string) {
	p.Helper()
	cmd := p.command(args...)
	out, _ := cmd.CombinedOutput()
	said := strings.Join(strings.Fields(string(out)), " ")
	if cmd.ProcessState.ExitCode() != status || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(said, text) }) {
		p.Fatalf("%v has to end with %d and say %q, but ends with %d:\n%s", args, status, texts, cmd.ProcessState.ExitCode(), out)
	}
}

func (p *project) unpackedImages() []string {
	folders, _ := filepath.Glob(filepath.Join(p.home, "cache/outboxtest/images-*/*/usr"))
	return folders
}

// The market's programs assert their user, their volumes, their extension and their store, so it has a verdict only if all those hold.
func (p *project) findBugAndPassTwin(said string, flags ...string) {
	p.Helper()
	p.env = append(p.env, "MARKS_FIRST=1")
	p.expect(statusViolated, append([]string{"init", "--yes", "--request", marketRequest}, flags...), said, "marked at app/relay.py:15", "marked-before-publish")
	p.env = append(p.env, "MARKS_FIRST=")
	p.expect(statusPass, append([]string{"run", "outbox.yaml", "--quick", "--json", "twin.json"}, flags...), "PASS")
	result := textOf(p, filepath.Join(p.dir, "twin.json"))
	if !strings.Contains(result, "skipped_seconds") || strings.Contains(result, "why_real") || strings.Contains(result, "not_reproduced") {
		p.Errorf("the twin has not skipped its idle time on its own database: %s", result)
	}
	if uploads, _ := os.ReadDir(filepath.Join(p.dir, "uploads")); len(uploads) != 1 {
		p.Errorf("the owner's folder has %v", uploads)
	}
}

func TestContainerInitFromImages(t *testing.T) {
	for _, user := range []string{"the user of the test", "an ordinary user"} {
		t.Run(user, func(t *testing.T) {
			p := newMarket(t)
			if user == "an ordinary user" {
				p.giveToOrdinaryUser()
			}
			p.findBugAndPassTwin("lacks market-python")
			if len(p.unpackedImages()) != 3 {
				t.Errorf("the cache has %v", p.unpackedImages())
			}
		})
	}
}

func TestContainerInitStartsOverWithImages(t *testing.T) {
	p := newShop(t)
	p.write("service.py", "import only_in_the_image\n"+textOf(t, shopExample+"/service.py"))
	p.write("Dockerfile", "FROM "+pythonImage()+"\nCOPY . .\nRUN touch only_in_the_image.py\nCMD [\"python3\", \"service.py\"]\n")
	args := []string{"init", "--yes", "--force", "--no-quick", "--request", shopRequest}
	p.expect(statusPass, args, "No module named 'only_in_the_image', so the service runs from the images")
	if out, err := p.command(append(args, "--images=false")...).CombinedOutput(); err == nil || strings.Contains(string(out), "from the images") {
		t.Errorf("with --images=false: %v: %s", err, out)
	}
}

func TestContainerInitTakesTheImageOfTheDatabase(t *testing.T) {
	p := newShop(t)
	p.write("compose.yaml", "services: {db: {image: '"+pgvectorImage()+"'}}")
	p.write("schema.sql", "CREATE EXTENSION vector;\n"+textOf(t, shopExample+"/schema.sql"))
	p.expect(statusPass, []string{"init", "--yes", "--no-quick", "--start", "python3 service.py", "--request", shopRequest}, "so the database comes from the image "+pgvectorImage())
	if manifest := textOf(t, filepath.Join(p.dir, "outbox.yaml")); !strings.Contains(manifest, "server-images:") || strings.Contains(manifest, "not-reproduced") {
		t.Errorf("the manifest is %s", manifest)
	}
}

// The image's pg_restore reads the archive. With two jobs and a slow migration, its pg_dump and its psql copy the schema.
func TestContainerADumpLoadsOnTheImageOfTheDatabase(t *testing.T) {
	p := newShop(t)
	p.expect(statusPass, []string{"init", "--yes", "--no-quick", "--start", "python3 service.py", "--request", shopRequest})
	manifest := "server-images: {postgres: '" + pgvectorImage() + "'}\n" + textOf(t, filepath.Join(p.dir, "outbox.yaml"))
	withSchema := func(schema string) {
		p.write("outbox.yaml", strings.Replace(manifest, "files: [schema.sql]", schema, 1))
	}
	outside := t.TempDir() // the schema step has only an overlay of the shop's folder
	for _, format := range []string{"custom", "directory"} {
		withSchema("files: [schema.sql]\n  run: [pg_dump, --format=" + format + ", --file=" + filepath.Join(outside, format) + ", '{{.Database.URL}}']")
		p.expect(statusPass, []string{"doctor", "outbox.yaml", "--database", "local"})
		if err := os.Rename(filepath.Join(outside, format), filepath.Join(p.dir, format)); err != nil {
			t.Fatal(err)
		}
	}
	// Each job loads an archive by itself, and so migrates it too.
	for file, want := range map[string]int{"custom": 2, "directory": 2, "schema.sql": 1} {
		migrations := filepath.Join(outside, file+".runs")
		withSchema("files: [" + file + "]\n  run: [sh, -c, 'sleep 3; echo >>" + migrations + "']")
		p.expect(statusViolated, []string{"run", "outbox.yaml", "--quick", "--faults", "kill", "--jobs", "2", "--json", "result.json"}, "marked-before-publish")
		if result := textOf(t, filepath.Join(p.dir, "result.json")); strings.Contains(result, "not_reproduced") {
			t.Errorf("the database has not come from its image: %s", result)
		}
		if runs := len(textOf(t, migrations)); runs != want {
			t.Errorf("%s: the migration has run %d times, want %d", file, runs, want)
		}
	}
}

func TestContainerInitTakesAServiceInAnotherFolder(t *testing.T) {
	p := newProject(t, map[string]string{".": "testdata/siblings", "orders": shopExample + "/vendor", "loyalty": shopExample + "/vendor"})
	p.env = append(p.env, "DATABASE_IMAGE="+pgvectorImage())
	for _, file := range []string{"orders/schema.sql", "orders/depot.py", "loyalty/depot.py"} {
		p.write(file, textOf(t, "testdata/depot/"+filepath.Base(file)))
	}
	p.write("requests.http", "POST http://localhost:18000/orders\n\n{\"ref\": \"a1\"}\n")
	p.expect(statusPass, []string{"init", "--yes", "--images", "--no-quick", "--requests", "requests.http"})
	manifest := textOf(t, filepath.Join(p.dir, "outbox.yaml"))
	for _, want := range []string{"loyalty/tables.sql", "*.events -> consumers.loyalty set points", "postgres: " + pgvectorImage()} {
		if !strings.Contains(strings.ReplaceAll(manifest, "'", ""), want) {
			t.Errorf("the manifest lacks %q: %s", want, manifest)
		}
	}
	// Without its table the consumer gets only the first event, like one that shares its subscription.
	p.expect(statusPass, []string{"init", "--yes", "--force", "--images", "--no-quick", "--request", marketRequest})
	if manifest := textOf(t, filepath.Join(p.dir, "outbox.yaml")); !strings.Contains(manifest, "loyalty/tables.sql") || !strings.Contains(manifest, "effects: [set points]") {
		t.Errorf("the manifest for one order lacks the consumer: %s", manifest)
	}
}

// The image of NATS has only a static Go program.
func TestContainerImageOffTheClockIsNamed(t *testing.T) {
	p := newShop(t)
	_, nats, _ := images()
	p.expect(statusPass, []string{"init", "--yes", "--images", "--no-quick", "--request", shopRequest})
	p.write("outbox.yaml", textOf(t, filepath.Join(p.dir, "outbox.yaml"))+fmt.Sprintf("\nservices: {other: {image: '%s', start: [-p, '7000'], port: 7000}}\n", nats))
	p.expect(statusViolated, []string{"run", "outbox.yaml", "--quick", "--stop-at-first"}, "relay.py:", "The clock was real, because", "nats-server is a Go program")
}

func TestContainerImagesLeaveNothingAfterAKill(t *testing.T) {
	p := newShop(t)
	// A process from an image inherits no variable, so it gets the mark from its manifest.
	mark := "LEFTOVER_OF=" + p.home
	p.env = append(p.env, mark)
	p.expect(statusPass, []string{"init", "--yes", "--images", "--no-quick", "--env", mark, "--request", shopRequest})
	cmd := p.command("run", "outbox.yaml", "--jobs", "1", "--sweep=false", "--explore", "10m")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { killAll(marked(mark, "")) })
	soon(t, "the app to run from its image", func() bool { return len(marked(mark, "HOSTNAME=app-0")) > 0 })
	_, _ = cmd.Process.Kill(), cmd.Wait()
	soon(t, "all processes to end", func() bool { return len(marked(mark, "")) == 0 })
	if told := clean(t); strings.Contains(told, "removed") || strings.Contains(textOf(t, "/proc/mounts"), "outboxtest overlay") {
		t.Errorf("something is left: %s", told)
	}
}

// BenchmarkContainerImagesAgainstHost sweeps one service in both ways, in turns, after its image has been unpacked.
func BenchmarkContainerImagesAgainstHost(b *testing.B) {
	p := newShop(b)
	const commit = "    db.run(\"COMMIT\")\n" // the tutorial's fix, because the proof of a bug mostly waits
	p.write("relay.py", strings.NewReplacer(commit, "", "    return len(rows)", commit+"    return len(rows)").Replace(textOf(b, shopExample+"/relay.py")))
	p.write("compose.yaml", textOf(b, filepath.Join(p.dir, "compose.yaml"))+"\n  db: {image: '"+pgvectorImage()+"'}")
	p.env = append(p.env, "PATH=/usr/bin:"+os.Getenv("PATH")) // a version manager's wrapper would slow down each start on the host
	for _, way := range []string{"true", "false"} {
		p.expect(statusPass, []string{"init", "--yes", "--no-quick", "--images=" + way, "--file", "outbox-" + way + ".yaml", "--request", shopRequest})
	}
	timeByWay := map[string]time.Duration{}
	for b.Loop() {
		for _, way := range []string{"true", "false"} {
			begin := time.Now()
			p.expect(statusPass, []string{"run", "outbox-" + way + ".yaml", "--quick", "--jobs", "2"})
			timeByWay[way] += time.Since(begin)
		}
	}
	b.ReportMetric(timeByWay["false"].Seconds()/float64(b.N), "host-s/run")
	b.ReportMetric(float64(timeByWay["true"])/float64(timeByWay["false"]), "images/host")
}
