package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/connector"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/spec/startscript"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Load reads and checks the manifest at path, and the schema files that it names. An error of type [Problems]
// lists every mistake with its position and its fix. Any other error means that the file could not be read.
func Load(path string) (Target, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Target{}, fmt.Errorf("read the manifest: %w", err)
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return Target{}, fmt.Errorf("find the manifest's folder: %w", err)
	}
	return parseAndCheck(path, text, Folder(dir), Target{Dir: dir, Ref: path})
}

// Parse decodes and validates a manifest that is given as text, such as an embedded manifest. The argument name
// identifies the manifest in error messages. The argument files is the file system that holds the schema files.
// The argument roles holds the roles that are written as Go functions. Such a role needs no start command in the
// manifest. The errors are the same as for [Load].
func Parse(name string, text []byte, files fs.FS, roles map[string]RoleFunc) (Target, error) {
	return parseAndCheck(name, text, files, Target{Go: roles})
}

// TooDeep reports whether a YAML text is nested too deeply to be parsed safely, and where.
func TooDeep(text []byte) (line, column int, deep bool) { return yamlfile.TooDeep(text) }

// Folder is the folder that a manifest's paths are relative to. Unlike [os.DirFS], it can also read files outside
// itself, by an absolute path or by a path with "..".
type Folder string

// Open opens a file inside the folder.
func (d Folder) Open(name string) (fs.File, error) { return os.DirFS(string(d)).Open(name) }

// ReadFile reads a file inside or outside the folder.
func (d Folder) ReadFile(name string) ([]byte, error) {
	return os.ReadFile(yamlfile.ResolvePath(string(d), name))
}

// ReadDir lists a folder inside or outside the folder.
func (d Folder) ReadDir(name string) ([]fs.DirEntry, error) {
	return os.ReadDir(yamlfile.ResolvePath(string(d), name))
}

// Stat describes a file inside or outside the folder.
func (d Folder) Stat(name string) (fs.FileInfo, error) {
	return os.Stat(yamlfile.ResolvePath(string(d), name))
}

func parseAndCheck(source string, text []byte, dir fs.FS, t Target) (Target, error) {
	f := newProblemList(source)
	if folder, isFolder := dir.(Folder); isFolder {
		t.Dir = string(folder)
	}
	decoder := yamlfile.Decoder{ShorthandOf: shorthandFormOf, ReportMistake: f.addAt, PositionByKey: f.positionByKey, EmptyFileHint: "write at least name, app, relay, committed and event"}
	if decoder.Decode(text, &t.Manifest) {
		resolveSecrets(&t, dir, f)
		resolveSettings(&t.Manifest, dir, f)
		checkTarget(t, f)
		t.SchemaSQL = readSchemaFiles("schema", t.Schema, dir, f)
		t.ConsumerSchemaSQL = readConsumerSchemaFiles(t, dir, f)
		t.ConnectorJSON = readConnectorFile(t.Manifest, dir, f)
		checkFoldersExist(t, dir, f)
		checkProtoFilesExist(t, dir, f)
		checkFormatFilesExist(t, dir, f)
		fillRolesFromComposeFiles(&t, f)
		checkDockerfilesExist(t, dir, f)
	}
	if f.asError() != nil {
		return Target{}, secret.Masked(SecretsOf(t), f.problems)
	}
	return t.WithDefaults(), nil
}

func readSchemaFiles(at string, s Schema, dir fs.FS, f *problemList) []string {
	var texts []string
	for i, name := range s.Files {
		key := f.keyOfListElementInStruct(at, "files", i)
		if f.hasProblem(key) {
			continue
		}
		text, err := readSchemaFile(dir, name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			f.add(key, "there is no file %s; paths start at the manifest's folder", name)
		case err != nil:
			f.add(key, "the file cannot be read: %v", err)
		case startscript.Is(name):
			if text, err = startscript.SQL(text, s.Env); err != nil {
				f.add(key, "%s does more than give SQL to psql (%v); put its SQL into a file, or run it with schema.run", name, err)
			}
			texts = append(texts, text)
		default:
			texts = append(texts, text)
		}
	}
	return texts
}

// checkFoldersExist checks that the working directories in the manifest exist. If the manifest has build commands,
// only the directories of those commands are checked, because the build may create the other directories.
func checkFoldersExist(t Target, dir fs.FS, f *problemList) {
	for i, c := range t.Build {
		requireFolder(f.listElementKey("build", i)+".dir", c.Dir, dir, f)
	}
	if len(t.Build) > 0 {
		return
	}
	if !MigrationOf(t.Schema).InContainer() {
		requireFolder("schema.dir", t.Schema.Dir, dir, f)
	}
	forEachProcess(t, func(role string, p Process) {
		if !p.InContainer() {
			requireFolder(role+".dir", p.Dir, dir, f)
		}
	})
}

// requireFolder checks that the folder exists, unless its name is empty.
func requireFolder(key, name string, dir fs.FS, f *problemList) {
	if name == "" || f.hasProblem(key) {
		return
	}
	if info, err := fs.Stat(dir, name); err != nil || !info.IsDir() {
		f.add(key, "there is no folder %s; paths start at the manifest's folder", name)
	}
}

// Validate checks a target that was built in Go code. Its error has the type [Problems].
func (t Target) Validate() error {
	source := "target"
	if t.Name != "" {
		source = "target " + t.Name
	}
	f := newProblemList(source)
	resolveSettings(&t.Manifest, nil, f)
	checkTarget(t, f)
	return f.asError()
}

// These constants are the default delivery deadline.
const (
	defaultDrainPolls   = 3
	defaultDrainSeconds = 2
)

// WithDefaults returns the target with the defaults filled in: one replica of each role, NATS, and a delivery
// deadline of 3 polls and 2 seconds. An HTTP app is by default ready when its port accepts connections.
func (t Target) WithDefaults() Target {
	t = t.withScheduleDefaults()
	t.Broker.Kind = cmp.Or(t.Broker.Kind, string(brokers.Default))
	t.Drain.IsDefault = !t.Drain.IsStated()
	t.Drain.Polls = cmp.Or(t.Drain.Polls, defaultDrainPolls)
	t.Drain.Seconds = cmp.Or(t.Drain.Seconds, defaultDrainSeconds)
	t.App.Replicas = max(t.App.Replicas, 1)
	if t.takesRequests() && t.App.Ready == (Ready{}) {
		t.App.Ready.Port = true
	}
	t.Relay.Replicas = max(t.Relay.Replicas, 1)
	if t.Relay.Debezium.IsSet() {
		t.Limits.Replicas = 1
		t.Relay.Ready = cmp.Or(t.Relay.Ready, Ready{Log: connector.ReadyPattern})
		t.Relay.ReadyWithin = cmp.Or(t.Relay.ReadyWithin, debeziumReadyWithinSeconds)
	}
	ChangeConsumers(&t.Manifest, func(_ string, c *Consumer) { c.setDefaults(brokers.Of(t.Broker.Kind)) })
	t.Handlers, t.Services = handlersWithDefaults(t.Manifest), maps.Clone(t.Services)
	for name, s := range t.Services {
		t.Services[name] = s.withDefaults()
	}
	return t
}

// OnBroker returns the target as it runs on the given kind of broker, in place of its own. A consumer that subscribes
// to a broker is left out where messages end at the destination, because it would have nothing to subscribe to.
func OnBroker(t Target, kind string) Target {
	from, to := brokers.Of(t.Broker.Kind), brokers.Of(kind)
	if to.IsFinal && !from.IsFinal {
		t.Consumer, t.Consumers, t.Go = nil, nil, maps.Clone(t.Go)
		maps.DeleteFunc(t.Go, func(role string, _ RoleFunc) bool { return isConsumer(role) })
	}
	t.Broker.Kind = string(to.Kind)
	return t
}

// WorkDir returns the working directory of a process. The directory is p.Dir if that is set, and otherwise the
// manifest's folder.
func (t Target) WorkDir(p Process) string { return yamlfile.ResolvePath(t.Dir, p.Dir) }

// CommandDir returns the working directory of a command. The directory is c.Dir if that is set, and otherwise the
// manifest's folder.
func (t Target) CommandDir(c Command) string { return yamlfile.ResolvePath(t.Dir, c.Dir) }
