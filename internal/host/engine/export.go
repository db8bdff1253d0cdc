package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// Image is what an image says about its program.
type Image struct {
	ID, Architecture         string
	Created                  time.Time
	Entrypoint, Command, Env []string
	Dir, User, StopSignal    string
	// Volumes are paths in the image. HealthCheck begins with CMD, CMD-SHELL or NONE, unless it is empty.
	Volumes, HealthCheck []string
	// Ports are the exposed TCP ports, sorted.
	Ports []int
}

// ImageSource is the part of an [Engine] that unpacked images need.
type ImageSource interface {
	BuildWithCache(context.Context, Dockerfile) (image string, err error)
	Inspect(ctx context.Context, name string) (Image, error)
	Export(ctx context.Context, imageID string) (io.ReadCloser, error)
	RemoveFolderAfterCrash(dir string) (cancel func(), err error)
}

// Inspect describes an image, which it pulls according to [Options].
func (e *Engine) Inspect(ctx context.Context, name string) (Image, error) {
	name, err := e.ensureImage(ctx, name)
	if err != nil {
		return Image{}, err
	}
	found, err := e.client.ImageInspect(ctx, name)
	if err != nil {
		return Image{}, fmt.Errorf("inspect the image %s: %w", name, err)
	}
	image := Image{ID: found.ID, Architecture: found.Architecture}
	image.Created, _ = time.Parse(time.RFC3339Nano, found.Created) // an image need not have a time
	c := found.Config
	if c == nil {
		return image, nil
	}
	image.Entrypoint, image.Command, image.Env = c.Entrypoint, c.Cmd, c.Env
	image.Dir, image.User, image.StopSignal, image.Volumes = c.WorkingDir, c.User, c.StopSignal, slices.Sorted(maps.Keys(c.Volumes))
	if c.Healthcheck != nil {
		image.HealthCheck = c.Healthcheck.Test
	}
	for text := range c.ExposedPorts {
		if port, err := strconv.Atoi(strings.TrimSuffix(text, "/tcp")); err == nil {
			image.Ports = append(image.Ports, port)
		}
	}
	slices.Sort(image.Ports)
	return image, nil
}

// Export returns the files of an image as a tar archive. They come from a container that never starts, and that closing the archive removes.
func (e *Engine) Export(ctx context.Context, imageID string) (io.ReadCloser, error) {
	e.options.Log.Info("unpacking an image", "image", imageID)
	created, err := e.client.ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: e.uniqueName("export"), HostConfig: &container.HostConfig{NetworkMode: "none"},
		Config: &container.Config{Image: imageID, Entrypoint: []string{"never-started"}, Labels: e.resourceLabels()},
	})
	if err != nil {
		return nil, fmt.Errorf("create a container for its files: %w", err)
	}
	remove := func() error {
		ctx, cancel := requestContext()
		defer cancel()
		return e.remove(ctx, resource{kind: kindContainer, id: created.ID})
	}
	archive, err := e.client.ContainerExport(ctx, created.ID, client.ContainerExportOptions{})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("export its files: %w", err), remove())
	}
	return export{archive, remove}, nil
}

// RemoveFolderAfterCrash has the guard remove a folder if the harness is killed before it calls cancel.
func (e *Engine) RemoveFolderAfterCrash(dir string) (cancel func(), err error) {
	if e.options.Guard == nil {
		return func() {}, nil
	}
	return e.options.Guard.RegisterCleanup("remove-all", dir)
}

type export struct {
	io.ReadCloser
	removeContainer func() error
}

func (x export) Close() error { return errors.Join(x.ReadCloser.Close(), x.removeContainer()) }
