package repository

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	markdownLink = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	codeBlock    = regexp.MustCompile("(?ms)^```.*?^```")
	heading      = regexp.MustCompile("(?m)^#+ (.*)$")
	notInAnchor  = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// Every relative link in a Markdown page points to an existing file and heading.
func TestMarkdownLinksResolve(t *testing.T) {
	dependOnAllFolders(t)
	links := 0
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".md" || strings.Contains(path, "node_modules") || strings.Contains(path, ".venv") {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, link := range markdownLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(text), ""), -1) {
			if strings.Contains(link[1], "://") {
				continue
			}
			links++
			file, anchor, _ := strings.Cut(link[1], "#")
			to := filepath.Join(filepath.Dir(path), file)
			if file == "" {
				to = path
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s links to %s, which does not exist", path, link[1])
			} else if anchor != "" && !anchors(t, to)[anchor] {
				t.Errorf("%s links to %s, and %s has no such heading", path, link[1], to)
			}
		}
		return nil
	})
	if err != nil || links < 50 {
		t.Errorf("%d links were checked: %v", links, err)
	}
}

// anchors returns the anchors that GitHub generates for a page's headings.
func anchors(t *testing.T, path string) map[string]bool {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	list := map[string]bool{}
	for _, h := range heading.FindAllStringSubmatch(string(text), -1) {
		list[strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")] = true
	}
	return list
}
