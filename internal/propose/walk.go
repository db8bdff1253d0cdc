package propose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The bounds of a look. A folder that holds more is looked at in part, from its
// top down, and the proposal says so.
const (
	mostEntries = 20_000    // names of files and folders
	deepest     = 12        // folders in each other
	mostFile    = 512 << 10 // bytes of one file; what is larger is no source
	mostText    = 8 << 20   // bytes of all of them
	longestLine = 8 << 10   // bytes; a longer one was written by a program
)

// tree is what was read of a folder.
type tree struct {
	folder fs.FS
	files  []*source
	// names are all regular files and links that were seen, read or not.
	names map[string]bool
	// there is what was asked of the folder by name.
	there map[string]bool
	// partly says what was left out because of a bound; empty: nothing.
	partly string
}

func (t *tree) file(name string) *source {
	for _, s := range t.files {
		if s.path == name {
			return s
		}
	}
	return nil
}

func (t *tree) of(languages ...language) []*source { return only(t.files, languages...) }

// called are the files that have one of these names, in whatever folder.
func (t *tree) called(names ...string) []*source {
	return slices.DeleteFunc(slices.Clone(t.files), func(s *source) bool { return !slices.Contains(names, path.Base(s.path)) })
}

// exists tells whether there is something of this name, read or not.
func (t *tree) exists(name string) bool {
	name = path.Clean(name)
	is, known := t.there[name]
	if !known && fs.ValidPath(name) {
		_, err := fs.Stat(t.folder, name)
		is = err == nil
		t.there[name] = is
	}
	return is
}

// skipped are folders that hold what others wrote, or what was built.
func skipped(name string) bool {
	switch strings.ToLower(name) {
	case "node_modules", "bower_components", "vendor", "venv", "env", "virtualenv", "site-packages", "__pycache__",
		"target", "dist", "build", "out", "bin", "obj", "coverage", "third_party", "thirdparty", "testdata", "fixtures",
		"test", "tests", "__tests__", "__mocks__", "e2e":
		return true
	}
	return strings.HasPrefix(name, ".")
}

// read reads a folder breadth first, so that a bound leaves out what lies deep.
// Links are not followed: they may lead out of the folder, or round in it.
func read(ctx context.Context, folder fs.FS) (*tree, error) {
	t := &tree{folder: folder, names: map[string]bool{}, there: map[string]bool{}}
	entries, text := 0, 0
	for level, depth := []string{"."}, 0; len(level) > 0; depth++ {
		if depth > deepest {
			t.partly = fmt.Sprintf("folders more than %d deep were not looked into", deepest)
			break
		}
		var below []string
		for _, dir := range level {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			list, whole, err := entriesOf(folder, dir, mostEntries-entries)
			if err != nil {
				if dir == "." {
					return nil, fmt.Errorf("read the folder: %w", err)
				}
				continue // one that is closed to us holds nothing for us
			}
			entries += len(list)
			if !whole {
				t.partly = fmt.Sprintf("only the first %d names were looked at", mostEntries)
			}
			for _, e := range list {
				name := path.Join(dir, e.Name())
				switch {
				case !readable(e.Name()):
				case e.IsDir():
					if !skipped(e.Name()) {
						below = append(below, name)
					}
				case e.Type()&fs.ModeSymlink != 0:
					t.names[name] = true
				case e.Type().IsRegular():
					t.names[name] = true
					s := readSource(folder, name)
					if s == nil {
						continue
					}
					if text += len(s.text); text > mostText {
						t.partly = fmt.Sprintf("only the first %d MiB of sources were looked at", mostText>>20)
						return t, nil
					}
					t.files = append(t.files, s)
				}
			}
			if entries >= mostEntries {
				return t, nil
			}
		}
		level = below
	}
	return t, nil
}

// entriesOf lists a folder, at most so many of its names. Of a larger folder which
// ones is up to the file system.
func entriesOf(folder fs.FS, dir string, most int) (list []fs.DirEntry, whole bool, err error) {
	f, err := folder.Open(dir)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	d, ok := f.(fs.ReadDirFile)
	if !ok {
		return nil, false, &fs.PathError{Op: "readdir", Path: dir, Err: errors.New("not a folder")}
	}
	for len(list) <= most {
		some, err := d.ReadDir(1000)
		list = append(list, some...)
		if errors.Is(err, io.EOF) || err == nil && len(some) == 0 {
			break
		}
		if err != nil {
			return nil, false, err
		}
	}
	slices.SortFunc(list, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	if len(list) > most {
		return list[:most], false, nil
	}
	return list, true, nil
}

// readable tells whether a name can stand in a manifest as it is, and in a comment.
func readable(name string) bool {
	if !utf8.ValidString(name) || strings.Contains(name, "{{") || strings.ContainsAny(name, "\\\"'`$") {
		return false
	}
	return !strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// readSource reads a file that may tell something; nil for any other, and for
// one that cannot be read.
func readSource(folder fs.FS, name string) *source {
	lang := languageOf(name)
	if lang == noLanguage || isTest(name) {
		return nil
	}
	f, err := folder.Open(name)
	if err != nil {
		return nil
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() > mostFile {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(f, mostFile+1))
	if err != nil || len(text) > mostFile || !utf8.Valid(text) || slices.Contains(text, 0) {
		return nil
	}
	return newSource(name, lang, string(text))
}

// isTest tells whether a file's name says that it tests another.
func isTest(name string) bool {
	base := path.Base(name)
	for _, mark := range []string{"_test.go", "_test.py", ".test.js", ".test.ts", ".spec.js", ".spec.ts", ".min.js", ".d.ts", "Test.java", "Tests.java", "IT.java", "Test.kt"} {
		if strings.HasSuffix(base, mark) {
			return true
		}
	}
	return strings.HasPrefix(base, "test_") || base == "conftest.py"
}
