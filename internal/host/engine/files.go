package engine

import (
	"archive/tar"
	"bytes"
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
	archive := &bytes.Buffer{}
	w := tar.NewWriter(archive)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		f := files[path]
		err := w.WriteHeader(&tar.Header{Name: strings.TrimPrefix(path, "/"), Mode: f.Mode, Size: int64(len(f.Text))})
		if err == nil {
			_, err = w.Write(f.Text)
		}
		if err != nil {
			return fmt.Errorf("pack the file %s: %w", path, err)
		}
	}
	if err := w.Close(); err != nil {
		return fmt.Errorf("pack the files: %w", err)
	}
	if _, err := c.engine.client.CopyToContainer(ctx, c.id, client.CopyToContainerOptions{DestinationPath: "/", Content: archive}); err != nil {
		return fmt.Errorf("write the files of %s: %w", c.spec.Name, err)
	}
	return nil
}

// WriteFile is like WriteFiles, but writes one file.
func (c *Container) WriteFile(ctx context.Context, path string, f File) error {
	return c.WriteFiles(ctx, map[string]File{path: f})
}
