package engine

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// Dockerfile describes how to build an image.
type Dockerfile struct {
	// Dir is the folder of the build context. The build respects a .dockerignore file in that folder.
	Dir string
	// File is the path of the Dockerfile, relative to Dir. The default is "Dockerfile".
	File string
	// Args are the build's arguments.
	Args map[string]string
	// Stage is the stage to build. The default is the last one.
	Stage string
}

// Build builds an image and returns the name to use in Spec.Image. Closing the Engine removes the image and its
// layers. Otherwise the layers would remain as unnamed images. Because the layers are removed, a build cannot use
// the build cache of an earlier run. If the build fails, the error includes the last lines of the build's output.
func (e *Engine) Build(ctx context.Context, d Dockerfile) (image string, err error) {
	text, err := os.ReadFile(filepath.Join(d.Dir, cmp.Or(d.File, "Dockerfile")))
	if err != nil {
		return "", fmt.Errorf("build the image of %s: %w", d.Dir, err)
	}
	buildLog := &bytes.Buffer{}
	request := buildRequest{stage: d.Stage, dockerfileText: addLabelsToDockerfile(string(text), e.resourceLabels()), ContainerRequest: d.request(e.uniqueName("image"), "built", buildLog)}
	if image, err = e.provider.BuildImage(ctx, request); err != nil {
		return "", fmt.Errorf("build the image of %s: %w: %s", d.Dir, err, buildOutputTail(buildLog.String()))
	}
	e.pullMu.Lock()
	defer e.pullMu.Unlock()
	e.hasImageByName[image] = true // a built image must not be pulled
	return image, nil
}

func (d Dockerfile) request(repository, tag string, output io.Writer) *testcontainers.ContainerRequest {
	request := &testcontainers.ContainerRequest{FromDockerfile: testcontainers.FromDockerfile{
		Context: d.Dir, Dockerfile: d.File, Repo: repository, Tag: tag, BuildLogWriter: output, BuildArgs: map[string]*string{},
		KeepImage: true, // the Engine decides whether the image stays
	}}
	for name, value := range d.Args {
		request.BuildArgs[name] = &value
	}
	return request
}

// buildOutputTail returns the end of a build's output, for an error message.
func buildOutputTail(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	lines = slices.DeleteFunc(lines, func(l string) bool { return strings.Contains(l, runLabel) }) // hide the lines that addLabelsToDockerfile added
	return strings.Join(lines[max(0, len(lines)-10):], "\n")
}

// ensureImage pulls an image if necessary, and returns its name in the engine.
func (e *Engine) ensureImage(ctx context.Context, name string) (string, error) {
	e.pullMu.Lock()
	defer e.pullMu.Unlock()
	if e.hasImageByName[name] {
		return name, nil
	}
	name = prefixWithRegistry(e.options.Registry, name)
	if e.hasImageByName[name] {
		return name, nil
	}
	if e.options.PullPolicy != PullAlways {
		_, err := e.client.ImageInspect(ctx, name)
		if err != nil && !errdefs.IsNotFound(err) {
			return "", fmt.Errorf("look for the image %s: %w", name, err)
		}
		if err != nil && e.options.PullPolicy == PullNever {
			return "", fmt.Errorf("the engine does not have the image %s, and pulling is turned off: pull the image, or name another one", name)
		}
		e.hasImageByName[name] = err == nil
	}
	if !e.hasImageByName[name] {
		e.options.Log.Info("pulling an image", "image", name)
		if err := e.pull(ctx, name); err != nil {
			return "", fmt.Errorf("pull the image %s: %w", name, err)
		}
		e.hasImageByName[name] = true
	}
	return name, nil
}

// pull downloads an image. Like the command docker pull, it does not retry after an error. The pull function of
// testcontainers would retry for 15 minutes.
func (e *Engine) pull(ctx context.Context, name string) error {
	var options client.ImagePullOptions
	// Use the credentials from docker login, if there are any. Most images need no credentials.
	if _, login, err := testcontainers.DockerImageAuth(ctx, name); err == nil {
		if options.RegistryAuth, err = authconfig.Encode(login); err != nil {
			return fmt.Errorf("use the login for its registry: %w", err)
		}
	}
	response, err := e.client.ImagePull(ctx, name, options)
	if err != nil {
		return err
	}
	return errors.Join(response.Wait(ctx), response.Close())
}

// prefixWithRegistry adds the registry as a prefix to an image name, unless the name already has a registry. The part
// before the first slash counts as a registry if it contains a dot or a port, or is "localhost".
func prefixWithRegistry(registry, name string) string {
	first, _, parts := strings.Cut(name, "/")
	if registry == "" || parts && (strings.ContainsAny(first, ".:") || first == "localhost") {
		return name
	}
	return strings.TrimSuffix(registry, "/") + "/" + name
}
