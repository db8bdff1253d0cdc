// Package compose reads Docker Compose files and files of variables, with compose's own loader. For a role in a container, it
// rewrites a service's variables to use the harness's database and broker instead of those in the file.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// File is a compose file with all that docker compose merges into it. It has the services of all profiles.
type File struct {
	project *types.Project
	// keysByService holds each service's mapping, which shows the keys that are written.
	keysByService map[string]any
	missing       Missing
}

// Missing says what happens if a file of variables does not exist.
type Missing bool

// With UseExamples, the file's example stands in for it. Without .env, no variable is then required.
const (
	Refuse      Missing = false
	UseExamples Missing = true
)

func (m Missing) standIn(path string) string {
	if m == UseExamples && !isFile(path) {
		return cmp.Or(ExampleOf(path), path)
	}
	return path
}

var requiredVariablePattern = lazyregexp.New(`\$\{(\w+):?\?[^}]*\}`)

// Read reads a compose file, together with the others of [ProjectFiles] if it is one of them. Like docker compose, it takes
// variables from the environment of this process, and then from the file .env in the project's folder.
func Read(path string, missing Missing) (c *File, err error) {
	defer func() {
		if p := recover(); p != nil { // the loader may panic on malformed input
			c, err = nil, errors.New("compose's loader gave up")
		}
	}()
	details, err := readDetails(path, missing)
	if err != nil {
		return nil, err
	}
	configure := func(o *loader.Options) {
		name := details.Environment[consts.ComposeProjectName]
		o.SetProjectName(cmp.Or(name, loader.NormalizeProjectName(filepath.Base(details.WorkingDir)), "project"), name != "")
		// A file that another service lacks is no obstacle, because that service is not started.
		o.Profiles, o.SkipResolveEnvironment, o.SkipResolveLabels, o.SkipConsistencyCheck = []string{"*"}, true, true, true
		if missing == UseExamples && !isFile(filepath.Join(details.WorkingDir, Dotenv)) {
			o.Interpolate.Substitute = func(text string, lookup template.Mapping) (string, error) {
				return template.Substitute(requiredVariablePattern.ReplaceAllString(text, "$${$1}"), lookup)
			}
		}
	}
	silenceLoader()
	model, err := loader.LoadModelWithContext(context.Background(), details, configure)
	if err != nil {
		return nil, err
	}
	c = &File{missing: missing}
	c.keysByService, _ = model["services"].(map[string]any)
	c.project, err = loader.ModelToProject(model, loader.ToOptions(&details, []func(*loader.Options){configure}), details)
	return c, err
}

// silenceLoader keeps its warnings, such as the one about the key version, out of the reports.
func silenceLoader() { logrus.SetOutput(io.Discard) }

func readDetails(path string, missing Missing) (details types.ConfigDetails, err error) {
	details.WorkingDir = filepath.Dir(path)
	if details.Environment, err = projectEnvironment(details.WorkingDir, missing); err != nil {
		return details, err
	}
	paths := ProjectFiles(details.WorkingDir)
	if !slices.Contains(paths, path) {
		paths = []string{path}
	}
	for _, name := range paths {
		text, err := readText(name)
		if err != nil {
			return details, err
		}
		if line, _, isDeep := yamlfile.TooDeep(text); isDeep {
			return details, fmt.Errorf("%s:%d is nested too deeply", name, line)
		}
		if at, err := yamlfile.CheckWidth(text); err != nil {
			return details, fmt.Errorf("%s:%d: %w", name, at.Line, err)
		}
		details.ConfigFiles = append(details.ConfigFiles, types.ConfigFile{Filename: name, Content: text})
	}
	return details, nil
}

func projectEnvironment(dir string, missing Missing) (env types.Mapping, err error) {
	env = types.Mapping{}
	if path := missing.standIn(filepath.Join(dir, Dotenv)); isFile(path) {
		err = addVariables(env, path, os.LookupEnv)
	}
	maps.Copy(env, types.NewMapping(os.Environ()))
	return env, err
}

// ProjectFiles returns the files that docker compose reads in a folder when it is given none.
func ProjectFiles(dir string) (paths []string) {
	env, _ := projectEnvironment(dir, Refuse) // [Read] reports the error
	if list := env[consts.ComposeFilePath]; list != "" {
		for name := range strings.SplitSeq(list, cmp.Or(env[consts.ComposePathSeparator], string(os.PathListSeparator))) {
			paths = append(paths, yamlfile.ResolvePath(dir, name))
		}
		return paths
	}
	for _, names := range [][]string{cli.DefaultFileNames, cli.DefaultOverrideFileNames} {
		i := slices.IndexFunc(names, func(name string) bool { return isFile(filepath.Join(dir, name)) })
		if i < 0 {
			break
		}
		paths = append(paths, filepath.Join(dir, names[i]))
	}
	return paths
}

// ServiceNames returns the names of the services, sorted.
func (c *File) ServiceNames() []string { return c.project.ServiceNames() }

// Environment returns the variables of a service. After an error it returns those that it could read.
func (c *File) Environment(service string) (_ map[string]string, err error) {
	s := c.project.Services[service]
	own := s.Environment.Resolve(c.project.Environment.Resolve)
	env, known := own.ToMapping(), own.ToMapping()
	maps.Copy(known, c.project.Environment)
	for _, file := range s.EnvFiles {
		switch path := c.missing.standIn(file.Path); {
		case !bool(file.Required) && !isFile(path):
		case file.Format == rawFormat:
			err = cmp.Or(err, addRawVariables(env, path, known.Resolve))
		default:
			err = cmp.Or(err, addVariables(env, path, known.Resolve))
		}
	}
	return env.ToMappingWithEquals().OverrideBy(own).ToMapping(), err
}
