package rootfs

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// archiveOf makes a file's content of its name and its Linkname.
func archiveOf(headers ...tar.Header) io.ReadCloser {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, h := range headers {
		content := ""
		if h.Typeflag == tar.TypeReg {
			content, h.Linkname = h.Name+h.Linkname, ""
		}
		if h.Size = int64(len(content)); w.WriteHeader(&h) == nil {
			_, _ = io.WriteString(w, content)
		}
	}
	_ = w.Close()
	return io.NopCloser(&archive)
}

// describeAllBut lists what is below dir and outside of left.
func describeAllBut(dir, left string) (text string) {
	_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || path == left {
			return fs.SkipDir
		}
		content, _ := os.ReadFile(path)
		text += fmt.Sprintln(path, info.Mode(), info.ModTime(), string(content))
		return nil
	})
	return text
}

func TestNoEntryLeavesTheFolder(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		outer := t.TempDir()
		dir, victim := filepath.Join(outer, "image"), filepath.Join(outer, "victim")
		if err := errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(victim, []byte("mine"), 0o600)); err != nil {
			r.Fatal(err)
		}
		before := describeAllBut(outer, dir)
		names := rapid.SampledFrom([]string{"a", "b", "a/victim", "a/new", "a/b", "..", "../victim", "../new", "a/../../new", outer, victim, "/"})
		headers := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) tar.Header {
			kind := rapid.SampledFrom([]byte{tar.TypeReg, tar.TypeDir, tar.TypeSymlink, tar.TypeSymlink, tar.TypeLink, tar.TypeFifo}).Draw(r, "kind")
			return tar.Header{Typeflag: kind, Name: names.Draw(r, "name"), Linkname: names.Draw(r, "link"), Mode: 0o777, ModTime: time.Unix(1, 0)}
		}), 1, 6).Draw(r, "entries")
		_ = unpack(archiveOf(headers...), dir, false) // it may refuse the archive
		if after := describeAllBut(outer, dir); after != before {
			r.Fatalf("outside the folder there was\n%s\nand now there is\n%s", before, after)
		}
	})
}

func TestALinkLeadsNoEntryOutside(t *testing.T) {
	for target, isRefused := range map[string]bool{"..": true, t.TempDir(): true, "inner": false} {
		err := unpack(archiveOf(
			tar.Header{Typeflag: tar.TypeDir, Name: "inner", Mode: 0o755}, tar.Header{Typeflag: tar.TypeSymlink, Name: "link", Linkname: target},
			tar.Header{Typeflag: tar.TypeReg, Name: "link/file", Mode: 0o644}), t.TempDir(), false)
		if (err != nil) != isRefused {
			t.Errorf("a file behind a link to %s: %v", target, err)
		}
	}
}

func TestFilesKeepWhatProgramsNeed(t *testing.T) {
	dir, written := t.TempDir(), time.Unix(1_600_000_000, 0)
	if err := unpack(archiveOf(
		tar.Header{Typeflag: tar.TypeReg, Name: "usr/bin/sudo", Mode: 0o4755, ModTime: written},
		tar.Header{Typeflag: tar.TypeLink, Name: "usr/bin/twin", Linkname: "usr/bin/sudo"},
		tar.Header{Typeflag: tar.TypeSymlink, Name: "bin", Linkname: "/usr/bin"},
		tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1555, ModTime: written},
		tar.Header{Typeflag: tar.TypeChar, Name: "console", Mode: 0o666},
	), dir, false); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]fs.FileMode{"usr/bin/twin": 0o755, "tmp": fs.ModeDir | fs.ModeSticky | 0o755} {
		if info, err := os.Lstat(filepath.Join(dir, name)); err != nil || info.Mode() != want || !info.ModTime().Equal(written) {
			t.Errorf("%s is %v, %v", name, info, err)
		}
	}
	target, _ := os.Readlink(filepath.Join(dir, "bin"))
	if _, err := os.Lstat(filepath.Join(dir, "console")); err == nil || target != "/usr/bin" {
		t.Errorf("the device gives %v, and the link leads to %q", err, target)
	}
}

func TestTheCacheUnpacksOnceAndKeepsWhatIsInUse(t *testing.T) {
	cache, exportCount := Cache{Dir: t.TempDir()}, 0
	open := func(number int) *Folder {
		t.Helper()
		f, err := cache.Open(fmt.Sprintf("sha256:%012x", number), func() (io.ReadCloser, error) {
			exportCount++
			return archiveOf(tar.Header{Typeflag: tar.TypeReg, Name: "file", Mode: 0o644, Uid: os.Geteuid()}), nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	inUse, unused := open(0), open(1)
	defer inUse.Close()
	if _, _ = unused.Close(), open(1).Close(); exportCount != 2 {
		t.Errorf("two images took %d exports", exportCount)
	}
	for number := 2; number < maxUnusedImages+3; number++ {
		_ = open(number).Close()
	}
	if string(inUse.read("file")) != "file" || unused.read("file") != nil {
		t.Error("the oldest image has to go, unless it is in use")
	}
}

func TestABrokenExportLeavesNoFolder(t *testing.T) {
	cache := Cache{Dir: t.TempDir()}
	whole, _ := io.ReadAll(archiveOf(tar.Header{Typeflag: tar.TypeReg, Name: "file", Mode: 0o644}))
	_, err := cache.Open("0123456789ab", func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(whole[:514])), nil })
	if entries, _ := os.ReadDir(cache.Dir); err == nil || len(entries) != 1 || entries[0].IsDir() {
		t.Errorf("%v, and the cache has %v", err, entries)
	}
	if _, err := cache.Open("../0123456789ab", nil); err == nil {
		t.Error("a path was taken for an id")
	}
}

func TestUsers(t *testing.T) {
	f := &Folder{Path: t.TempDir()}
	if err := unpack(archiveOf(tar.Header{Typeflag: tar.TypeReg, Name: passwdFile, Linkname: ":x:1:1::/:\napp:x:70:71::/home/app:\nroot:x:0:0::/root:\n", Mode: 0o644}), f.Path, false); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"app": "70 71 /home/app", "app:9": "70 9 /home/app", "500": "500 0 /", "": fmt.Sprint(os.Geteuid(), os.Getegid(), " /root")} {
		if u, err := f.User(name); err != nil || fmt.Sprint(u.UID, u.GID, " "+u.Home) != want {
			t.Errorf("the user %q is %+v, %v; want %s", name, u, err, want)
		}
	}
	if _, err := f.User("ghost"); err == nil || !strings.Contains(err.Error(), "no user ghost") {
		t.Errorf("a missing user gives %v", err)
	}
}
