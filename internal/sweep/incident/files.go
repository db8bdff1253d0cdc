package incident

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

//go:embed stories/*.yaml
var stories embed.FS

// Load reads the incidents of a folder in the order of their file names, or the one incident of a file. For an empty
// path, it returns the built-in incidents.
func Load(path string) ([]Incident, error) {
	if path == "" {
		return loadFolder(stories, "stories", "stories")
	}
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("there is no folder %s: name a folder with incident files (docs/guides/incidents.md)", path)
	case err != nil:
		return nil, fmt.Errorf("read the incidents: %w", err)
	case info.IsDir():
		return loadFolder(os.DirFS(path), ".", path)
	}
	in, err := loadFile(os.DirFS(filepath.Dir(path)), filepath.Base(path), path)
	return []Incident{in}, err
}

// LoadSelected joins [Load] and [Select].
func LoadSelected(path string, names []string) ([]Incident, error) {
	all, err := Load(path)
	if err != nil {
		return nil, err
	}
	return Select(all, names)
}

// loadFolder reports the mistakes of all files at once. Its messages call the folder shownDir.
func loadFolder(files fs.FS, dir, shownDir string) (list []Incident, err error) {
	entries, err := fs.ReadDir(files, dir)
	if err != nil {
		return nil, fmt.Errorf("read the incidents in %s: %w", shownDir, err)
	}
	var errs []error
	fileByName := map[string]string{}
	for _, entry := range entries {
		// Editors and macOS put hidden files beside the real ones.
		if strings.HasPrefix(entry.Name(), ".") || entry.IsDir() || !slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(entry.Name()))) {
			continue
		}
		shown := filepath.Join(shownDir, entry.Name())
		in, err := loadFile(files, filepath.Join(dir, entry.Name()), shown)
		if other, isTaken := fileByName[in.Name]; err == nil && isTaken {
			err = fmt.Errorf("%s: name: %s has the name %s too; give each incident its own name", shown, other, in.Name)
		}
		fileByName[in.Name], list, errs = shown, append(list, in), append(errs, err)
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("the folder %s has no incident: write each one in a file NAME.yaml (docs/guides/incidents.md)", shownDir)
	}
	return list, errors.Join(errs...)
}

func loadFile(files fs.FS, name, shownPath string) (Incident, error) {
	f, err := files.Open(name)
	if err != nil {
		return Incident{}, fmt.Errorf("read the incident %s: %w", shownPath, err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, yamlfile.MaxFileBytes+1))
	if err == nil && len(text) > yamlfile.MaxFileBytes {
		err = fmt.Errorf("the file is longer than %d MiB; write many orders as one step bulk", yamlfile.MaxFileBytes>>20)
	}
	if err != nil {
		return Incident{}, fmt.Errorf("read the incident %s: %w", shownPath, err)
	}
	return Parse(shownPath, text)
}
