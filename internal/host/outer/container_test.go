package outer

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/outboxtest/outboxtest/internal/host/engine"
)

func TestTheContainerGetsOnlyTheRightsThatItNeeds(t *testing.T) {
	ann := syscall.Credential{Uid: 1000, Gid: 1000}
	for _, c := range []struct {
		user         syscall.Credential
		traits       engine.Traits
		isRestricted bool
		want         string
	}{
		{ann, engine.Traits{}, false, "1000 [] [no-new-privileges seccomp=unconfined] <nil>"},
		{ann, engine.Traits{HasAppArmor: true}, false, "1000 [] [no-new-privileges seccomp=unconfined apparmor=unconfined] <nil>"},
		{ann, engine.Traits{HasAppArmor: true}, true, "0 [KILL SETGID SETUID SYS_ADMIN] [no-new-privileges seccomp=unconfined apparmor=unconfined] &{1000 1000 [] false}"},
		{syscall.Credential{}, engine.Traits{}, false, "0 [CHOWN DAC_OVERRIDE FOWNER KILL SETFCAP SETGID SETUID SYS_PTRACE] [no-new-privileges seccomp=unconfined] <nil>"},
	} {
		rights, userOfCommand := rightsFor(c.user, c.traits, c.isRestricted)
		if got := fmt.Sprint(rights.User.Uid, rights.Capabilities, rights.SecurityOptions, userOfCommand); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestTheRepositoryAndThePathsOfTheArgumentsAreShared(t *testing.T) {
	root := t.TempDir()
	var err error
	for _, dir := range []string{"repo/.git", "repo/orders", "repo-dumps", "reports"} {
		err = errors.Join(err, os.MkdirAll(filepath.Join(root, dir), 0o755))
	}
	if err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"run outbox.yaml --json ../result.json":                   "[/repo]",
		"init --schema=../../repo-dumps/new.sql":                  "[/repo /repo-dumps]",
		"run --out " + root + "/reports/not/yet":                  "[/repo /reports]",
		"init --start /usr/bin/env /orders --json /dev/stdout":    "[/repo]",
		"init --record -- " + root + "/reports/session ../../etc": "[/repo]",
	} {
		if got := strings.ReplaceAll(fmt.Sprint(sharedFolders(filepath.Join(root, "repo/orders"), strings.Fields(args))), root, ""); got != want {
			t.Errorf("%s shares %s, want %s", args, got, want)
		}
	}
}

func FuzzAMessageLeavesWhatFollowsIt(f *testing.F) {
	f.Add("PATH=\xff", []byte("GET /"))
	f.Add("", []byte{0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, word string, rest []byte) {
		var stream bytes.Buffer
		sent := request{Run: &command{Args: []string{word}}}
		if err := send(&stream, sent); err != nil {
			t.Fatal(err)
		}
		stream.Write(rest)
		if got, err := receive[request](&stream); err != nil || !reflect.DeepEqual(got, sent) || !bytes.Equal(stream.Bytes(), rest) {
			t.Errorf("got %+v (%v), and %q is left", got, err, stream.Bytes())
		}
		_, _ = receive[request](&stream) // other bytes must not cause a panic
	})
}

func TestTheEnginesOwnMachineDecidesWhetherNamespacesAreRestricted(t *testing.T) {
	linux := func(setting string) fstest.MapFS {
		return fstest.MapFS{"osrelease": {Data: []byte("6.8.0\n")}, "apparmor_restrict_unprivileged_userns": {Data: []byte(setting + "\n")}}
	}
	for name, c := range map[string]struct {
		system, kernel string
		client         fstest.MapFS
		want           bool
	}{
		"Ubuntu":                   {"Ubuntu 24.04.1 LTS", "6.8.0", linux("1"), true},
		"Ubuntu that allows them":  {"Ubuntu 24.04.1 LTS", "6.8.0", linux("0"), false},
		"Docker Desktop on Ubuntu": {"Docker Desktop", "6.10.14-linuxkit", linux("1"), false},
		"Colima on a Mac":          {"Ubuntu 24.04.1 LTS", "6.8.0", nil, true},
		"an older machine":         {"Ubuntu 22.04.5 LTS", "5.15.0", nil, false},
	} {
		if got := restrictsUserNamespaces(engine.Traits{HasAppArmor: true, System: c.system, Kernel: c.kernel}, c.client); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
