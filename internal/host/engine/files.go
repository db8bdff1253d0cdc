package engine

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/moby/moby/client"
)

// WriteFiles writes files into the container, even if the container is not running. The keys of the map are
// absolute paths inside the container. The engine creates missing folders.
func (c *Container) WriteFiles(ctx context.Context, files map[string]File) error {
	if len(files) == 0 {
		return nil
	}
	if err := c.engine.writeFiles(ctx, c.id, files); err != nil {
		return fmt.Errorf("write the files of %s: %w", c.spec.Name, err)
	}
	return nil
}

func (e *Engine) writeFiles(ctx context.Context, containerID string, files map[string]File, folders ...*tar.Header) error {
	archive := &bytes.Buffer{}
	w := tar.NewWriter(archive)
	var err error
	for _, folder := range folders {
		err = cmp.Or(err, w.WriteHeader(folder))
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		f := files[path]
		if err = cmp.Or(err, w.WriteHeader(&tar.Header{Name: strings.TrimPrefix(path, "/"), Mode: f.Mode, Size: int64(len(f.Text))})); err == nil {
			_, err = w.Write(f.Text)
		}
	}
	if err := cmp.Or(err, w.Close()); err != nil {
		return err
	}
	_, err = e.client.CopyToContainer(ctx, containerID, client.CopyToContainerOptions{DestinationPath: "/", Content: archive})
	return err
}

// WriteFile is like WriteFiles, but writes one file.
func (c *Container) WriteFile(ctx context.Context, path string, f File) error {
	return c.WriteFiles(ctx, map[string]File{path: f})
}
