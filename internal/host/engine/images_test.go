//go:build containers

package engine

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
)

// dockerfileIn makes a folder with a Dockerfile.
func dockerfileIn(t *testing.T, lines ...string) Dockerfile {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/Dockerfile", []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return Dockerfile{Dir: dir}
}

// marked are the images, with those in the middle of others, that have a variable which
// only the Dockerfile of one test sets. Who made them shows in nothing else, once they
// have no labels.
func marked(t *testing.T, e *Engine, variable string) []string {
	t.Helper()
	all, err := e.client.ImageList(context.Background(), client.ImageListOptions{All: true})
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, i := range all.Items {
		response, err := e.client.ImageInspect(context.Background(), i.ID)
		if err == nil && response.Config != nil && slices.Contains(response.Config.Env, variable) { // another test's may be gone
			found = append(found, i.ID)
		}
	}
	return found
}

// nameless makes an image as others do, without a name and without our labels.
func nameless(t *testing.T, e *Engine) (id string) {
	t.Helper()
	empty := strings.NewReader(strings.Repeat("\x00", 1024)) // a tar archive of nothing
	response, err := e.client.ImageImport(t.Context(), client.ImageImportSource{Source: empty, SourceName: "-"}, "", client.ImageImportOptions{Message: rand.Text()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Close() }()
	var done struct{ Status string }
	if err := json.NewDecoder(response).Decode(&done); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := e.client.ImageRemove(context.Background(), done.Status, client.ImageRemoveOptions{}); err != nil {
			t.Errorf("what others had made: %v", err)
		}
	})
	return strings.TrimPrefix(done.Status, "sha256:")
}

// Nothing of an image is left, of none of its stages, whoever removes it; what it was
// built on is not ours, though it has no name.
func TestContainerBuildLeavesNothing(t *testing.T) {
	for name, remove := range map[string]func(t *testing.T, e *Engine, die func()) error{
		"buildclose": func(_ *testing.T, e *Engine, _ func()) error { return e.Close() },
		"buildundo":  func(t *testing.T, _ *Engine, _ func()) error { return CleanUpRun(t.Context(), "buildundo") },
		"buildclean": func(t *testing.T, _ *Engine, die func()) error {
			list, err := Clean(t.Context())
			var names []string
			for _, l := range list {
				if l.RunID == "buildclean" && l.KeepReason != "" {
					names = append(names, l.Name)
				}
			}
			if len(names) != 2 || strings.Contains(strings.Join(names, " "), "none") || names[0] == names[1] {
				t.Errorf("the images of two stages of a living run are called %q", names)
			}
			die()
			_, again := Clean(t.Context())
			return errors.Join(err, again)
		},
	} {
		t.Run(name, func(t *testing.T) {
			e, look := connect(t, name), connect(t, name+"look")
			// It lives as long as the test wants: others may clean up at the same time.
			maker := exec.CommandContext(t.Context(), "sleep", "1000")
			if err := maker.Start(); err != nil {
				t.Fatal(err)
			}
			die := func() { _, _ = maker.Process.Kill(), maker.Wait() }
			defer die()
			e.harnessProcessIdentity = fmt.Sprintf("%d %s", maker.Process.Pid, startTime(maker.Process.Pid))
			mark := "MARK=" + rand.Text()
			if _, err := e.Build(t.Context(), dockerfileIn(t,
				"FROM "+image()+" AS first", "ENV "+mark, "RUN echo > /made",
				"FROM "+nameless(t, look), "ENV "+mark, "COPY --from=first /made /made", "CMD [\"/made\"]")); err != nil {
				t.Fatal(err)
			}
			if len(marked(t, look, mark)) < 5 {
				t.Error("the images are not found by their variable")
			}
			if err := remove(t, e, die); err != nil {
				t.Error(err)
			}
			if left := marked(t, look, mark); len(left) > 0 {
				t.Errorf("left are %q", left)
			}
		})
	}
}

// A build that ends in its middle has made layers, too.
func TestContainerBuildInterrupted(t *testing.T) {
	e, look := connect(t, "halfbuilt"), connect(t, "halfbuiltlook")
	mark := "MARK=" + rand.Text()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	built := make(chan error, 1)
	d := dockerfileIn(t, "FROM "+image(), "ENV "+mark, "RUN echo > /made", "RUN sleep 1000")
	go func() {
		_, err := e.Build(ctx, d)
		built <- err
	}()
	for len(marked(t, look, mark)) < 2 && ctx.Err() == nil {
		time.Sleep(removeRetryInterval)
	}
	if ctx.Err() != nil {
		t.Error("it did not come to its middle")
	}
	cancel()
	if err := <-built; !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted build: %v", err)
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
	if left := marked(t, look, mark); len(left) > 0 {
		t.Errorf("left are %q", left)
	}
}
