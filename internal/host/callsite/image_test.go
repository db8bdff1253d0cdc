package callsite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func folderWith(t *testing.T, textByName map[string]string) string {
	t.Helper()
	dir := withoutLinks(t.TempDir())
	for name, text := range textByName {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLinesOfAnImage(t *testing.T) {
	checkout := folderWith(t, map[string]string{
		"api/jobs.py": "send()", "worker/jobs.py": "publish()", "api/edited.py": "new()", "api/main.py": "main()", "live/view.py": "view()",
		"server.go": "serve()", "cmd/a/main.go": "a()", "cmd/b/main.go": "b()",
	})
	image := Image{
		Folder: folderWith(t, map[string]string{"app/jobs.py": "publish()", "app/edited.py": "old()", "app/main.py": "main()", "code/view.py": "hidden()"}),
		Mounts: map[string]string{"/code": filepath.Join(checkout, "live")}, SourcesAsOf: time.Now().Add(time.Hour),
	}
	older := image
	older.SourcesAsOf = time.Now().Add(-time.Hour)
	for _, test := range []struct {
		name  string
		image *Image
		files []string
		want  string
	}{
		{"the content tells two files of one name apart", &image, []string{"/app/jobs.py", "/app/main.py"}, "[worker/jobs.py api/main.py]"},
		{"an edited file has no line, and its caller does not stand in", &image, []string{"/app/edited.py", "/app/main.py"}, "[]"},
		{"a mount hides the image's file", &image, []string{"/code/view.py"}, "[live/view.py]"},
		{"a script that the image lacks is not the checkout's", &image, []string{"/elsewhere/main.py"}, "[]"},
		{"compiled code is found by the end of its path", &image, []string{"/src/cmd/b/main.go"}, "[cmd/b/main.go]"},
		{"unless the source is newer than the image", &older, []string{"/src/cmd/b/main.go"}, "[]"},
		{"or two files fit as well", &image, []string{"/src/main.go"}, "[]"},
		{"libraries are not the project's", &image, []string{"/opt/go/src/net/http/server.go", "/go/pkg/mod/web@v1.0.0/server.go", "/src/cmd/a/main.go", "/opt/go/src/runtime/proc.go"}, "[cmd/a/main.go]"},
	} {
		var stack []Frame
		for _, file := range test.files {
			stack = append(stack, Frame{File: file, Line: 1})
		}
		var got []string
		for _, line := range NewProject(checkout).In(test.image).Lines(stack) {
			got = append(got, line.Path[len(checkout)+1:])
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: got %v, want %s", test.name, got, test.want)
		}
	}
}
