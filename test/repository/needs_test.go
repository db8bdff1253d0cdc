package repository

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// machine is a fake machine for testing the script .ci/needs. It has stub programs, and a folder in place of /.
type machine struct{ path, hidden, root string }

// requiredPrograms maps each program that the tests need to a stub, which prints what the script reads.
var requiredPrograms = map[string]string{
	"go": "echo cc", "make": "", "git": "", "cc": "", "initdb": "", "mariadbd": "", "mariadb": "", "rabbitmq-server": "", "pgbouncer": "", "redis-server": "",
	"java": `echo 'openjdk version "17.0.15" 2025-04-15' >&2`, "mvn": "", "python3": "", "node": "",
}

// These are stubs for id, sudo and the package managers. An install moves the hidden programs back onto the PATH.
const (
	root     = `echo 0`
	someone  = `echo 1000`
	sudo     = `shift; echo "as root:"; exec "$@"`
	sudoAsks = `echo 'sudo: a password is required' >&2; exit 1`
	installs = `echo "${0##*/} $*"; case " $* " in *" install "*) mv "$HIDDEN"/* "${0%/*}";; esac`
	refuses  = `echo "${0##*/} $*"; exit 100`
	knows17  = `[ "$2" = openjdk-17-jre-headless ]`
)

func newMachine(t *testing.T, programs map[string]string, lacks []string) machine {
	t.Helper()
	m := machine{path: t.TempDir(), hidden: t.TempDir(), root: t.TempDir()}
	for _, name := range []string{"bash", "env", "mkdir", "mv", "sed", "tee", "true"} {
		program, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(program, filepath.Join(m.path, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, list := range []map[string]string{requiredPrograms, programs} {
		for name, does := range list {
			dir := m.path
			if slices.Contains(lacks, name) && programs[name] == "" {
				dir = m.hidden
			}
			writeStub(t, filepath.Join(dir, name), does)
		}
	}
	return m
}

func writeStub(t *testing.T, path, does string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte("#!/usr/bin/env bash\n"+does+"\n"), 0o755))
	if err != nil {
		t.Fatal(err)
	}
}

// needs runs the script, and returns its exit status and its output.
func (m machine) needs(t *testing.T, env ...string) (status int, said string) {
	t.Helper()
	const script = ".ci/needs"
	// This call tells go test's cache that the result depends on the script.
	if _, err := os.Stat(script); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(script, m.root)
	cmd.Env = append(env, "PATH="+m.path, "HIDDEN="+m.hidden)
	out, err := cmd.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestTheNeedsScriptInstallsOrNamesMissingPrograms(t *testing.T) {
	everything := slices.DeleteFunc(slices.Sorted(maps.Keys(requiredPrograms)), func(name string) bool { return name == "go" })
	const debian = "make git gcc libc6-dev postgresql mariadb-server-core mariadb-client-core rabbitmq-server pgbouncer redis-server openjdk-17-jre-headless maven python3 nodejs"
	for name, c := range map[string]struct {
		programs map[string]string
		lacks    []string
		env      string
		status   int
		says     string // part of the output; if empty, there must be no output
		never    string
	}{
		"nothing is missing": {
			programs: map[string]string{"id": root, "apt-get": refuses},
		},
		"root on Debian": {
			programs: map[string]string{"id": root, "apt-get": installs, "apt-cache": knows17}, lacks: everything,
			says: "--force-confold " + debian + "\n",
		},
		"CI needs a browser, too": {
			programs: map[string]string{"id": root, "apt-get": refuses, "apt-cache": knows17}, env: "CI=true",
			status: 4, says: "--force-confold chromium\n",
		},
		"CI has Chrome": {
			programs: map[string]string{"id": root, "apt-get": refuses, "google-chrome": ""}, env: "CI=true",
		},
		"sudo asks for no password": {
			programs: map[string]string{"id": someone, "sudo": sudo, "apt-get": installs, "apt-cache": knows17}, lacks: everything,
			says: "--force-confold " + debian + "\n",
		},
		"sudo asks for a password": {
			programs: map[string]string{"id": someone, "sudo": sudoAsks, "apt-get": installs, "apt-cache": knows17}, lacks: everything,
			status: 4, says: "\ninstall it: sudo apt-get install --no-install-recommends " + debian + "\n", never: "apt-get update",
		},
		"no sudo": {
			programs: map[string]string{"id": someone, "apt-get": installs, "apt-cache": knows17}, lacks: []string{"rabbitmq-server"},
			status: 4, says: "missing for the tests: the RabbitMQ server\ninstall it: sudo apt-get install --no-install-recommends rabbitmq-server\n",
		},
		"apt-get fails": {
			programs: map[string]string{"id": root, "apt-get": refuses, "apt-cache": knows17}, lacks: []string{"mvn"},
			status: 4, says: "missing for the tests: Maven",
		},
		"Homebrew": {
			programs: map[string]string{"id": someone, "brew": installs}, lacks: everything,
			says: "brew install make git gcc postgresql mariadb rabbitmq pgbouncer redis openjdk maven python3 node\n",
		},
		"another system": {
			programs: map[string]string{"id": root}, lacks: []string{"java"},
			status: 4, says: "missing for the tests: Java 17 or newer, for Kafka and SQS\ninstall it with the package manager of this system\n",
		},
		"an old Java": {
			programs: map[string]string{"id": root, "java": `echo 'openjdk version "11.0.2"' >&2`}, lacks: nil,
			status: 4, says: "missing for the tests: Java 17 or newer",
		},
		"no Go": {
			programs: map[string]string{"id": root, "apt-get": installs}, lacks: []string{"go"},
			status: 4, says: "missing: Go 1.", never: "apt-get",
		},
	} {
		t.Run(name, func(t *testing.T) {
			status, said := newMachine(t, c.programs, c.lacks).needs(t, c.env)
			if status != c.status || !strings.Contains(said, c.says) || c.says == "" && said != "" || c.never != "" && strings.Contains(said, c.never) {
				t.Errorf("exit status %d, want %d; it has to say %q and not %q, and said:\n%s", status, c.status, c.says, c.never, said)
			}
		})
	}
}

// Packages do not put PostgreSQL's server on the PATH, and put RabbitMQ's and PgBouncer there only for some users.
func TestServersThatAreNotOnThePath(t *testing.T) {
	m := newMachine(t, map[string]string{"id": root}, []string{"initdb", "rabbitmq-server", "pgbouncer"})
	if status, said := m.needs(t); status != 4 {
		t.Fatalf("without the servers: exit status %d, want 4:\n%s", status, said)
	}
	writeStub(t, filepath.Join(m.root, "usr/lib/postgresql/15/bin/initdb"), "")
	writeStub(t, filepath.Join(m.root, "usr/lib/rabbitmq/bin/rabbitmq-server"), "")
	writeStub(t, filepath.Join(m.root, "usr/sbin/pgbouncer"), "")
	if status, said := m.needs(t); status != 0 {
		t.Errorf("with all in their packages' folders: exit status %d, want 0:\n%s", status, said)
	}
}

// Installing a package must not start its server, which would listen on every network. The tests start their own
// servers.
func TestPackagesRunNoServers(t *testing.T) {
	m := newMachine(t, map[string]string{"id": root, "apt-get": installs, "systemctl": `echo "systemctl $*"`}, []string{"initdb", "rabbitmq-server", "pgbouncer"})
	if err := os.MkdirAll(filepath.Join(m.root, "run/systemd/system"), 0o755); err != nil {
		t.Fatal(err)
	}
	const want = "systemctl disable --now rabbitmq-server.service epmd.socket epmd.service\nsystemctl disable --now pgbouncer.service"
	if status, said := m.needs(t); status != 0 || !strings.Contains(said, want) {
		t.Errorf("exit status %d, want 0; it has to say %q:\n%s", status, want, said)
	}
	settings, err := os.ReadFile(filepath.Join(m.root, "etc/postgresql-common/createcluster.conf"))
	if err != nil || string(settings) != "create_main_cluster = false\n" {
		t.Errorf("the settings for PostgreSQL's package: %q, %v", settings, err)
	}
}

func TestPgBouncerIsStoppedWithoutSystemd(t *testing.T) {
	m := newMachine(t, map[string]string{"id": root, "apt-get": installs}, []string{"pgbouncer"})
	writeStub(t, filepath.Join(m.root, "etc/init.d/pgbouncer"), `echo "service $*"`)
	if status, said := m.needs(t); status != 0 || !strings.Contains(said, "service stop") {
		t.Errorf("exit status %d, want 0; it has to stop the service:\n%s", status, said)
	}
}
