package engine

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// cachedRepository is the name of the images that stay in the engine, so that the next build finds their layers.
const cachedRepository = "outboxtest-cache"

// BuildWithCache is like [Engine.Build], but uses and fills the engine's build cache, and leaves the image there. The image has a
// name of ours, so the user's own tags stay as they are.
//
// Compose builds the image if it is installed, because only its builder knows all of a Dockerfile's syntax and has the user's cache.
func (e *Engine) BuildWithCache(ctx context.Context, d Dockerfile) (image string, err error) {
	if d.Dir, err = filepath.Abs(d.Dir); err != nil {
		return "", fmt.Errorf("find the folder of a build: %w", err)
	}
	tag := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", d.Dir, d.File, d.Stage, d.Args)))
	image = cachedRepository + ":" + tag
	e.options.Log.Info("building an image", "folder", d.Dir)
	if e.findComposeOnce.Do(func() { e.compose = findCompose(context.WithoutCancel(ctx)) }); e.compose != nil {
		err = e.buildByCompose(ctx, e.compose, d, image)
	} else {
		err = e.buildByEngine(ctx, d, tag)
	}
	if err != nil {
		return "", fmt.Errorf("build the image of %s: %w", d.Dir, err)
	}
	e.pullMu.Lock()
	defer e.pullMu.Unlock()
	e.hasImageByName[image] = true // a built image must not be pulled
	return image, nil
}

// findCompose returns nil if this machine has no Compose.
func findCompose(ctx context.Context) []string {
	for _, command := range [][]string{{"docker", "compose"}, {"docker-compose"}} {
		if exec.CommandContext(ctx, command[0], slices.Concat(command[1:], []string{"version"})...).Run() == nil {
			return command
		}
	}
	return nil
}

// composeProjectFor returns a compose file that only builds the image.
func composeProjectFor(d Dockerfile, image string) []byte {
	build := map[string]any{"context": d.Dir, "dockerfile": cmp.Or(d.File, "Dockerfile")}
	if d.Stage != "" {
		build["target"] = d.Stage
	}
	if len(d.Args) > 0 {
		build["args"] = d.Args
	}
	text, _ := json.Marshal(map[string]any{"services": map[string]any{"image": map[string]any{"image": image, "build": build}}}) // strings always encode
	return bytes.ReplaceAll(text, []byte("$"), []byte("$$"))
}

// buildByCompose passes the project on standard input, because a build's arguments may be secret.
func (e *Engine) buildByCompose(ctx context.Context, compose []string, d Dockerfile, image string) error {
	p, err := proc.Start(ctx, proc.Spec{
		Name: "docker compose", Argv: slices.Concat(compose, []string{"--project-name", cachedRepository, "--file", "-", "build"}), Dir: d.Dir,
		// A date in the provenance would give each build another id.
		Env:       append(os.Environ(), "DOCKER_HOST="+e.client.DaemonHost(), "DOCKER_CONTEXT=", "BUILDKIT_PROGRESS=plain", "BUILDX_NO_DEFAULT_ATTESTATIONS=1"),
		PipeStdin: true, Guard: e.options.Guard,
	})
	if err != nil {
		return err
	}
	_, _ = p.Stdin().Write(composeProjectFor(d, image)) // its exit status tells of any failure
	_ = p.Stdin().Close()
	select {
	case <-p.Done():
	case <-ctx.Done():
		return errors.Join(ctx.Err(), p.Kill())
	}
	if state := p.State(); state.Code != 0 {
		return fmt.Errorf("%s %s: %s", strings.Join(compose, " "), state, buildOutputTail(p.Tail()))
	}
	return nil
}

// stagedRequest builds one stage of a Dockerfile that stays as it is.
type stagedRequest struct {
	*testcontainers.ContainerRequest
	stage string
}

func (r stagedRequest) BuildOptions() (client.ImageBuildOptions, error) {
	o, err := r.ContainerRequest.BuildOptions()
	o.Target = r.stage
	return o, err
}

func (e *Engine) buildByEngine(ctx context.Context, d Dockerfile, tag string) error {
	output := &bytes.Buffer{}
	if _, err := e.provider.BuildImage(ctx, stagedRequest{d.request(cachedRepository, tag, output), d.Stage}); err != nil {
		return fmt.Errorf("%w: %s", err, buildOutputTail(output.String()))
	}
	return nil
}
