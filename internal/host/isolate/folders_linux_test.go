package isolate

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/filetree"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// listAll prints all that a restore has to put back.
const listAll = `find . -mindepth 1 -printf '%p %M %l' -type f -printf ' %T@ ' -exec cksum {} \; -o -printf '\n' | sort | tr '\n' ,`

func ownersFolder(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), `a, b:c\d`)
	script := `mkdir -p "$0/uploads/old/deep" "$0/own" "$0/gone" && cd "$0" && echo mine >uploads/1 && echo deep >uploads/old/deep/2 && echo g >gone/3 && ln -s uploads link`
	if out, err := exec.Command("sh", "-c", script, dir).CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	return dir
}

func openFolders(t *testing.T, dir string, usesDisk bool) (Folders, *filetree.Tree) {
	if testing.Short() {
		t.Skip("it needs namespaces")
	}
	volumes, err := OpenVolumes(t.Context(), self, nil, t.TempDir())
	if err == nil && usesDisk && volumes.disk == "" {
		err = volumes.useDisk(nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = volumes.Close() })
	files, err := volumes.Files(VolumeOf(dir))
	if err != nil {
		t.Fatal(err)
	}
	return Folders{Volumes: volumes, Overlaid: []string{dir}}, files
}

// startShell returns a function that runs a line in one process, which keeps its directory and its open files.
func startShell(t *testing.T, dir string, launch func(*exec.Cmd) error) func(line string) string {
	p, err := proc.Start(t.Context(), proc.Spec{Argv: []string{"sh"}, Dir: dir, Launch: launch, PipeStdin: true, PipeStdout: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Kill() })
	return func(line string) string {
		_, writeErr := io.WriteString(p.Stdin(), "{ "+line+"; } 2>&1 | tr '\\n' ' '; echo\n")
		answer, err := p.ReadLine(t.Context())
		if err := errors.Join(writeErr, err); err != nil {
			t.Fatal(err, p.Tail())
		}
		return strings.TrimSpace(answer.Text)
	}
}

func startIsolatedShell(t *testing.T, dir string, folders Folders) func(line string) string {
	n, err := Open(t.Context(), Options{SelfCommand: self, Folders: folders})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return startShell(t, dir, n.Launch)
}

func TestProgramsShareAnOverlayAndSpareTheOwnersFiles(t *testing.T) {
	dir := ownersFolder(t)
	folders, _ := openFolders(t, dir, false)
	folders.Shared = []string{filepath.Join(dir, "own")}
	view, err := OpenView(t.Context(), Options{SelfCommand: self, Folders: folders})
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	t.Chdir(dir) // a program without a directory of its own must not stay beneath the overlay
	const read = "cat uploads/1; ls own"
	startIsolatedShell(t, "", folders)("echo trial >uploads/1; touch own/journal")
	for want, shell := range map[string]func(string) string{"trial journal": startShell(t, dir, view.Launch), "mine journal": startShell(t, dir, nil)} {
		if got := shell(read); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if text, err := os.ReadFile(folders.FromOutside([]string{"link/1"})[0]); string(text) != "trial\n" {
		t.Errorf("the harness finds %q: %v", text, err)
	}
	startIsolatedShell(t, dir, Folders{})("echo real >uploads/1")
	if got := startShell(t, dir, nil)(read); got != "real journal" {
		t.Errorf("without an overlay the owner has %q", got)
	}
}

func TestEachStateComesBackUnderARunningProgram(t *testing.T) {
	t.Run("in memory", func(t *testing.T) { restoreEachState(t, false) })
	t.Run("on a disk", func(t *testing.T) { restoreEachState(t, true) })
}

func restoreEachState(t *testing.T, usesDisk bool) {
	changes := []string{
		"true",
		"echo other >uploads/1; mkdir new; seq 50000 >new/large; rm -r gone",
		"echo OTHER >uploads/1; seq 9 >>new/large; ln new/large second; chmod 400 second; chmod 500 new",
		"rm -r uploads/old; mkdir -p uploads/old/deep; rm link; mkdir link; touch link/4 gone",
		"rm -r uploads; ln -s own uploads; rm gone; ln -s nowhere gone",
	}
	dir := ownersFolder(t)
	folders, files := openFolders(t, dir, usesDisk)
	shell, owner := startIsolatedShell(t, dir, folders), startShell(t, dir, nil)
	var states []filetree.Snapshot
	var listings []string
	for _, change := range changes {
		failure := shell(change)
		saved, err := files.Save(nil)
		if failure != "" || err != nil || saved.IsEmpty() != (change == "true") {
			t.Fatal(change, failure, err)
		}
		states, listings = append(states, saved), append(listings, shell(listAll))
	}
	// The second overlay is that of another job.
	otherFolders, otherFiles := openFolders(t, dir, usesDisk)
	for files, shell := range map[*filetree.Tree]func(string) string{files: shell, otherFiles: startIsolatedShell(t, dir, otherFolders)} {
		for _, i := range []int{4, 0, 3, 1, 4, 2, 0, 2, 1, 2, 3, 0} {
			if err, got := files.Restore(states[i], nil), shell(listAll); err != nil || got != listings[i] {
				t.Fatalf("state %d: %v\n got %s\nwant %s", i, err, got, listings[i])
			}
		}
		if saved, err := files.Save(nil); err != nil || !saved.IsEmpty() {
			t.Errorf("the first state has changes: %v", err)
		}
	}
	if got := owner(listAll); got != listings[0] {
		t.Errorf("the owner has %s", got)
	}
}
