package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// Load reads and checks the manifest at path, and the schema files it names.
// An error that is a [Problems] lists every mistake with its place and its
// mend; any other error means that the file could not be read.
func Load(path string) (Target, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Target{}, fmt.Errorf("read the manifest: %w", err)
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return Target{}, fmt.Errorf("find the manifest's folder: %w", err)
	}
	return read(path, text, Folder(dir), Target{Dir: dir, Ref: path})
}

// Parse checks a manifest that is not a file of its own, such as one that is
// compiled in: text is its text, name how its mistakes call it, files holds its
// schema files. A role that is in roles is a Go function, and the manifest does
// not say how to start it. Errors are those of [Load].
func Parse(name string, text []byte, files fs.FS, roles map[string]RoleFunc) (Target, error) {
	return read(name, text, files, Target{Go: roles})
}

// TooDeep reports whether a YAML text is nested too deeply to be parsed safely, and where.
func TooDeep(text []byte) (line, column int, deep bool) { return yamlfile.TooDeep(text) }

// Folder is where a manifest's relative paths start. Unlike [os.DirFS] it reads files that lie
// elsewhere, too: by an absolute path, or by one that leads out of it.
type Folder string

// Open opens what lies in the folder.
func (d Folder) Open(name string) (fs.File, error) { return os.DirFS(string(d)).Open(name) }

// ReadFile reads a file, wherever it lies.
func (d Folder) ReadFile(name string) ([]byte, error) {
	return os.ReadFile(yamlfile.ResolvePath(string(d), name))
}

// Stat tells of a file, wherever it lies.
func (d Folder) Stat(name string) (fs.FileInfo, error) {
	return os.Stat(yamlfile.ResolvePath(string(d), name))
}

func read(source string, text []byte, dir fs.FS, t Target) (Target, error) {
	f := newFindings(source)
	decoder := yamlfile.Decoder{FormOf: formOf, Report: f.addAt, Positions: f.at, EmptyHint: "write at least name, app, relay, committed and event"}
	if decoder.Decode(text, &t.Manifest) {
		check(t, f)
		t.SchemaSQL = schema(t.Schema.Files, dir, f)
		folders(t, dir, f)
		resolveCompose(&t, f)
		dockerfiles(t, dir, f)
	}
	if err := f.err(); err != nil {
		return Target{}, err
	}
	return t.WithDefaults(), nil
}

func schema(names []string, dir fs.FS, f *findings) []string {
	var texts []string
	for i, name := range names {
		key := f.itemKey("schema", "files", i)
		if f.spoiled(key) {
			continue
		}
		text, err := fs.ReadFile(dir, name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			f.add(key, "there is no file %s; paths start at the manifest's folder", name)
		case err != nil:
			f.add(key, "the file cannot be read: %v", err)
		default:
			texts = append(texts, string(yamlfile.ToUTF8(text)))
		}
	}
	return texts
}

// folders looks for the working directories. Those of the roles may be what the
// build makes.
func folders(t Target, dir fs.FS, f *findings) {
	for i, c := range t.Build {
		demandFolder(f.elementKey("build", i)+".dir", c.Dir, dir, f)
	}
	if len(t.Build) > 0 {
		return
	}
	demandFolder("schema.dir", t.Schema.Dir, dir, f)
	eachRole(t, func(role string, p Process) {
		if !p.InContainer() {
			demandFolder(role+".dir", p.Dir, dir, f)
		}
	})
}

// demandFolder looks for the folder that a key names, if it names one.
func demandFolder(key, name string, dir fs.FS, f *findings) {
	if name == "" || f.spoiled(key) {
		return
	}
	if info, err := fs.Stat(dir, name); err != nil || !info.IsDir() {
		f.add(key, "there is no folder %s; paths start at the manifest's folder", name)
	}
}

// Validate checks a target that was made in Go. Its error is a [Problems].
func (t Target) Validate() error {
	source := "target"
	if t.Name != "" {
		source = "target " + t.Name
	}
	f := newFindings(source)
	check(t, f)
	return f.err()
}

// The promise of a manifest that makes none.
const (
	defaultPolls   = 3
	defaultSeconds = 2
)

// WithDefaults returns the target with what a manifest may leave out filled
// in: one replica of each role, NATS, a drain of 3 polls and 2 seconds, and an
// app by HTTP that is ready when its port takes connections.
func (t Target) WithDefaults() Target {
	t.Broker.Kind = cmp.Or(t.Broker.Kind, string(brokers.Default))
	t.Drain.Polls = cmp.Or(t.Drain.Polls, defaultPolls)
	t.Drain.Seconds = cmp.Or(t.Drain.Seconds, defaultSeconds)
	t.App.Replicas = max(t.App.Replicas, 1)
	if len(t.App.Place) > 0 && t.App.Ready == (Ready{}) {
		t.App.Ready.Port = true
	}
	t.Relay.Replicas = max(t.Relay.Replicas, 1)
	if t.Consumer != nil {
		consumer := *t.Consumer
		consumer.Replicas = max(consumer.Replicas, 1)
		t.Consumer = &consumer
	}
	return t
}

// WorkDir is the working directory of a process of this target: its dir, or the
// manifest's own folder.
func (t Target) WorkDir(p Process) string { return yamlfile.ResolvePath(t.Dir, p.Dir) }

// CommandDir is the working directory of a command of this target, in the same
// way.
func (t Target) CommandDir(c Command) string { return yamlfile.ResolvePath(t.Dir, c.Dir) }
