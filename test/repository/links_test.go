package repository

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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

func TestTheIndexHasEveryPage(t *testing.T) {
	dependOnAllFolders(t)
	index, err := os.ReadFile("docs/README.md")
	pages, _ := filepath.Glob("docs/*/*.md") // the pattern is valid
	if err != nil || len(pages) == 0 {
		t.Fatalf("there are %d pages: %v", len(pages), err)
	}
	for _, page := range pages {
		if !strings.Contains(string(index), "("+strings.TrimPrefix(page, "docs/")+")") {
			t.Errorf("docs/README.md does not link to %s", page)
		}
		if len(anchors(t, page)) == 0 {
			t.Errorf("%s has no heading", page)
		}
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

// A message, a help text, a comment or a script names a page by its path from the top of the repository. The files of
// the third-party targets name the pages of other projects.
func TestThePagesThatTheCodeNamesExist(t *testing.T) {
	dependOnAllFolders(t)
	pagePath := regexp.MustCompile(`\b((?:docs|targets/thirdparty)/[\w./-]*\.md)(?:#([\w-]+))?`)
	sources := []string{".go", ".html", ".js", ".json", ".yaml", ".yml", ".sh", ""}
	named := 0
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", ".outboxtest", "dist", "testdata", "thirdparty"}, d.Name()) && path != "tools/thirdparty":
			return fs.SkipDir
		case !d.Type().IsRegular() || path == "outboxtest" || !slices.Contains(sources, filepath.Ext(path)) || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(path)
		for _, match := range pagePath.FindAllStringSubmatch(string(text), -1) {
			named++
			page, anchor := match[1], match[2]
			if _, err := os.Stat(page); err != nil {
				t.Errorf("%s names %s, which does not exist", path, page)
			} else if anchor != "" && !anchors(t, page)[anchor] {
				t.Errorf("%s names %s, and that page has no such heading", path, match[0])
			}
		}
		return err
	})
	if err != nil || named < 15 {
		t.Errorf("%d pages were checked: %v", named, err)
	}
}
