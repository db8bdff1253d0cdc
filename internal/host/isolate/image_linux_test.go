package isolate

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// imageBench runs scripts in an image that borrows this machine's /usr, with a folder of the owner at /data.
type imageBench struct {
	*testing.T
	image Image
	owner string
}

func self(string) (argv, env []string) {
	path, _ := os.Executable()
	return []string{path}, nil
}

func newImageBench(t *testing.T) *imageBench {
	if testing.Short() {
		t.Skip("it needs namespaces")
	}
	b := &imageBench{T: t, owner: t.TempDir(), image: Image{Folder: t.TempDir(), Layer: t.TempDir(), Hostname: "api-0", UID: 4321, GID: 4321}}
	err := errors.Join(os.Chmod(b.image.Folder, 0o777), os.Chmod(b.owner, 0o777), os.WriteFile(filepath.Join(b.owner, "mine"), []byte("mine"), 0o644))
	for _, name := range []string{"bin", "lib", "lib64"} {
		err = errors.Join(err, os.Symlink("/usr/"+name, filepath.Join(b.image.Folder, name)))
	}
	volumes, openErr := OpenVolumes(t.Context(), self, nil, t.TempDir())
	if err := errors.Join(err, openErr); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = volumes.Close() })
	b.image.Volumes, b.image.SharedByTarget = volumes, map[string]string{"/usr": "/usr"}
	b.image.VolumeByTarget = map[string]Volume{"/data": {Name: "data", Root: "/", Path: b.owner}, "/etc/one": {Name: "one", Root: b.owner, Path: "/mine"}}
	return b
}

// expect runs a script in a new namespace.
func (b *imageBench) expect(script, want string) {
	b.Helper()
	n, err := Open(b.Context(), Options{SelfCommand: self, Image: &b.image})
	if err != nil {
		b.Fatal(err)
	}
	defer n.Close()
	p, err := proc.Start(b.Context(), proc.Spec{Argv: []string{"sh", "-c", script}, Dir: "/work", Env: []string{"PATH=/bin"}, Launch: n.Launch, Root: n.Root()})
	if err != nil {
		b.Fatal(err)
	}
	<-p.Done()
	if got := strings.Join(strings.Fields(p.Tail()), " "); got != want {
		b.Errorf("%s\n got %s\nwant %s", script, got, want)
	}
}

func (b *imageBench) save(v Volume) (restore func()) {
	files, err := b.image.Volumes.Files(v)
	if err != nil {
		b.Fatal(err)
	}
	saved, err := files.Save(nil)
	return func() {
		if err := errors.Join(err, files.Restore(saved, nil)); err != nil {
			b.Fatal(err)
		}
	}
}

func TestAProgramSeesOnlyItsImage(t *testing.T) {
	b := newImageBench(t)
	b.expect("id -u; uname -n; pwd; cat /etc/one; test -e "+b.owner+" || echo , hidden >>/dev/stdout; touch /new", "4321 api-0 /work mine, hidden")
	b.expect("test -e /new || echo fresh", "fresh")
	b.expect("exec 3<>/dev/ptmx; ls /dev/pts", "0 ptmx")
	if entries, _ := os.ReadDir(b.image.Folder); len(entries) != 3 {
		t.Errorf("the image has changed: %v", entries)
	}
}

func TestVolumesAreSharedAndNeverChangeTheirSource(t *testing.T) {
	b := newImageBench(t)
	b.expect("touch /data/of-schema; rm -f /data/mine", "")
	restoreData, restoreOne := b.save(b.image.VolumeByTarget["/data"]), b.save(b.image.VolumeByTarget["/etc/one"])
	b.expect("touch /data/of-trial; cat /etc/one", "mine")
	b.expect("ls /data", "of-schema of-trial")
	one, _ := b.image.Volumes.Files(b.image.VolumeByTarget["/etc/one"])
	if err := os.WriteFile(one.Path+inside.OnlyFile, []byte("changed"), 0); err != nil {
		t.Fatal(err)
	}
	b.expect("cat /etc/one", "changed")
	restoreData()
	restoreOne()
	b.expect("ls /data; cat /etc/one", "of-schema mine")
	if entries, _ := os.ReadDir(b.owner); len(entries) != 1 || entries[0].Name() != "mine" {
		t.Errorf("the owner's folder has %v", entries)
	}
}

func TestALinkOfTheImageLeadsNoFileOutside(t *testing.T) {
	b := newImageBench(t)
	if err := errors.Join(os.Symlink(b.owner, filepath.Join(b.image.Folder, "etc")), os.MkdirAll(filepath.Join(b.image.Folder, b.owner), 0o755)); err != nil {
		t.Fatal(err)
	}
	b.expect("cat /etc/hostname", "api-0")
	if entries, _ := os.ReadDir(b.owner); len(entries) != 1 {
		t.Errorf("the owner's folder has %v", entries)
	}
}
