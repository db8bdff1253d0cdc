//go:build whole

package command

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// webshop returns the folder of a shop with pages, and its usual address.
func webshop(t *testing.T) (dir, address string) {
	t.Helper()
	ports, err := proc.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	dir = shop(t)
	for name, text := range map[string]string{
		"webshop.py": textOf(t, "testdata/webshop/webshop.py"),
		"schema.sql": textOf(t, filepath.Join(dir, "schema.sql")) + textOf(t, "testdata/webshop/sessions.sql"),
		"compose.yaml": fmt.Sprintf(`services:
  web:
    build: .
    command: python3 webshop.py
    ports: ["%d:8080"]
    environment: {DATABASE_URL: "postgres://shop@127.0.0.1:5432/shop", NATS_URL: "nats://127.0.0.1:4222"}
`, ports[0]),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir, fmt.Sprint("http://localhost:", ports[0])
}

// runInWebshop also checks that the command prints none of the shop's secrets.
func runInWebshop(t *testing.T, dir string, status int, args ...string) string {
	t.Helper()
	cmd := command(t, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); cmd.ProcessState.ExitCode() != status || webshopSecret.Match(out) {
		t.Fatalf("%s ended with %v, and printed the secrets %q", args[0], err, webshopSecret.FindAll(out, -1))
	}
	return string(out)
}

var webshopSecret = regexp.MustCompile(`issued-\w+|made-up-\w+`)

func wantPhrases(t *testing.T, text string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), phrase) {
			t.Errorf("there is no %q in\n%s", phrase, text)
		}
	}
}

// replayInFreshClone passes the correct shop, and fails it with the tutorial's relay, which marks before it publishes.
func replayInFreshClone(t *testing.T, dir string, needsSecrets bool) {
	t.Helper()
	if text := textOf(t, filepath.Join(dir, "outbox.yaml")); webshopSecret.MatchString(text) {
		t.Errorf("the manifest has a secret:\n%s", text)
	}
	clone := t.TempDir()
	git := exec.CommandContext(t.Context(), "sh", "-c", `git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a && git clone -q . "$0"`, clone)
	git.Dir = dir
	if out, err := git.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	replay := []string{"replay", `kill at app.0/broker "publish" #1 before`, "--target", "outbox.yaml", "--orders", "2", "--jobs", "1"}
	if needsSecrets {
		wantPhrases(t, runInWebshop(t, clone, 3, replay...), "OUTBOXTEST_SECRET_")
		for _, line := range regexp.MustCompile(`(?m)^(\w+)=(.*)$`).FindAllStringSubmatch(textOf(t, filepath.Join(dir, ".secrets.outboxtest")), -1) {
			t.Setenv(line[1], line[2])
		}
	}
	runInWebshop(t, clone, statusPass, replay...)
	if err := os.WriteFile(filepath.Join(clone, "relay.py"), []byte(textOf(t, filepath.Join(exampleShop, "relay.py"))), 0o644); err != nil {
		t.Fatal(err)
	}
	runInWebshop(t, clone, statusViolated, replay...)
}

func TestARecordingFromChromiumWorksInAFreshClone(t *testing.T) {
	dir, address := webshop(t)
	chrome, _ := exec.LookPath("google-chrome") // GitHub's runners have that one
	args := []string{
		"init", "--no-quick", "--jobs", "1", "--record", "--", cmp.Or(os.Getenv("CHROMIUM"), chrome, "chromium"),
		"--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost", "--user-data-dir=" + t.TempDir(),
		"--virtual-time-budget=10000", "--screenshot=" + filepath.Join(t.TempDir(), "page.png"), address,
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox")
	}
	wantPhrases(t, runInWebshop(t, dir, statusPass, args...), "POST /login: HTTP 303, insert sessions", "POST /orders: HTTP 303, insert orders, insert outbox", "event orders.placed")
	replayInFreshClone(t, dir, false) // the browser logs in again
}

func TestARecordingOnATerminalOutlivesARestart(t *testing.T) {
	dir, address := webshop(t)
	x := onTerminal(t, dir, "init", "--yes", "--no-quick", "--jobs", "1", "--record", "--env", "COUNTS_IN_REDIS=1")
	x.said.waitFor(t, address)
	_, _ = x.master.WriteString("\n")
	x.said.waitFor(t, "So far, none")
	jar, _ := cookiejar.New(nil)
	submit := func(path string, form url.Values) string {
		response, err := (&http.Client{Jar: jar}).PostForm(address+path, form)
		if err != nil {
			t.Fatalf("%v\n%s", err, x.said.get())
		}
		defer func() { _ = response.Body.Close() }()
		page, _ := io.ReadAll(response.Body)
		return string(page)
	}
	token := webshopSecret.FindString(submit("/login", url.Values{"password": {"made-up-password"}}))
	wantPhrases(t, submit("/orders", url.Values{"csrf": {token}, "reference": {"first"}}), "Thank you")
	_, _ = x.master.WriteString("\n")
	if status := x.ends(t); status != statusPass {
		t.Errorf("init ended with %d", status)
	}
	t.Log(x.said.get())
	wantPhrases(t, x.said.get(), "spoke to Redis", "no stream stores", "outbox.requests.json")
	replayInFreshClone(t, dir, true)
}

func TestARecordingWithoutAnOrderWritesNothing(t *testing.T) {
	dir, address := webshop(t)
	args := []string{"init", "--yes", "--jobs", "1", "--schema", "schema.sql", "--record", "--"}
	wrongLogin := `curl -s --noproxy '*' "$0/login" -d "password=$1"; echo "tried $1"; false`
	said := runInWebshop(t, dir, 3, append(args, "sh", "-c", wrongLogin, address, "made-up-mistake-1")...)
	wantPhrases(t, said, "tried ***", "sh has failed", "none of the 1 recorded requests")
	x := onTerminal(t, dir, append(args, "sleep", "1000")...)
	x.said.waitFor(t, address)
	_, _ = x.master.WriteString("\x03")
	if status := x.ends(t); status != statusInterrupted {
		t.Errorf("init ended with %d:\n%s", status, x.said.get())
	}
	if _, err := os.Stat(filepath.Join(dir, "outbox.yaml")); err == nil {
		t.Error("init has written a manifest")
	}
}

func TestARecordingKeepsASessionFromTheDump(t *testing.T) {
	dir, address := webshop(t)
	runInWebshop(t, dir, statusPass, "init", "--no-quick", "--jobs", "1", "--schema", "schema.sql", "--record", "--",
		"curl", "-s", "--noproxy", "*", address+"/orders", "-b", "sid=made-up-session-4711", "-d", "csrf=made-up-csrf-4711&reference=first")
	replayInFreshClone(t, dir, true)
}

func TestTheLogsOfAFailedRecordingHaveNoSecret(t *testing.T) {
	dir, address := webshop(t)
	wantPhrases(t, runInWebshop(t, dir, 3, "init", "--jobs", "1", "--schema", "none", "--record", "--",
		"curl", "-s", "--noproxy", "*", address+"/login", "-d", "password=made-up-password"), "needs its tables")
	if log := textOf(t, filepath.Join(dir, ".outboxtest/init.logs/app.0.log")); webshopSecret.MatchString(log) || !strings.Contains(log, "'password'") {
		t.Errorf("the log is:\n%s", log)
	}
}
