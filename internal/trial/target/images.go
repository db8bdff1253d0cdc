package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/host/rootfs"
	"github.com/outboxtest/outboxtest/targets"
)

// unpackedImage is an image whose files are in the user's cache.
type unpackedImage struct {
	engine.Image
	folder *rootfs.Folder
	// sourcesAsOf is a time at which the sources were those of the image.
	sourcesAsOf time.Time
}

// imageStore holds what a session needs to run images as local processes.
type imageStore struct {
	mu           sync.Mutex
	imageByName  map[string]*unpackedImage
	volumesByDir map[string]*isolate.Volumes
}

// unpack builds or pulls the image of a process, and unpacks it unless the cache has it.
func (c *Containers) unpack(ctx context.Context, target targets.Target, key string, config targets.Container) (*unpackedImage, error) {
	if c == nil {
		return nil, fmt.Errorf("run %s from an image: the job has no container engine", key)
	}
	builtAt := time.Now()
	name, err := c.ensureImage(ctx, target, key, config)
	if err != nil {
		return nil, err
	}
	if config.Dockerfile == "" {
		builtAt = time.Time{}
	}
	image, err := c.unpackByName(ctx, name, builtAt)
	if err != nil {
		return nil, fmt.Errorf("run %s from an image: %w", key, err)
	}
	return image, nil
}

// UnpackServer pulls and unpacks the image of a server. It returns its folder and its variables.
func (c *Containers) UnpackServer(ctx context.Context, name string) (folder string, env []string, _ error) {
	image, err := c.unpackByName(ctx, name, time.Time{})
	if err != nil {
		return "", nil, err
	}
	return image.folder.Path, image.Env, nil
}

// unpackByName takes the time of the image's build if this session has built it, because a build from the cache has an older one.
func (c *Containers) unpackByName(ctx context.Context, name string, builtAt time.Time) (*unpackedImage, error) {
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	if image := c.store.imageByName[name]; image != nil {
		return image, nil
	}
	image, err := c.openImage(ctx, name)
	if err != nil {
		return nil, err
	}
	image.sourcesAsOf, c.store.imageByName[name] = cmp.Or(builtAt, image.Created), image
	return image, nil
}

// imageSource returns the engine, or in the outer container the command that has started it.
func (c *Containers) imageSource(ctx context.Context) (engine.ImageSource, error) {
	if outer.IsInside() {
		return outer.HostImages{}, nil
	}
	return c.connectToEngine(ctx)
}

func (c *Containers) openImage(ctx context.Context, name string) (*unpackedImage, error) {
	e, err := c.imageSource(ctx)
	if err != nil {
		return nil, err
	}
	image := &unpackedImage{}
	if image.Image, err = e.Inspect(ctx, name); err != nil {
		return nil, err
	}
	if image.Architecture != "" && image.Architecture != runtime.GOARCH {
		return nil, fmt.Errorf("%s is for %s, and this machine is %s: use an image for this machine, or leave out unpack", name, image.Architecture, runtime.GOARCH)
	}
	cache, err := rootfs.UserCache()
	if err != nil {
		return nil, err
	}
	cache.RemoveAfterCrash = e.RemoveFolderAfterCrash
	image.folder, err = cache.Open(image.ID, func() (io.ReadCloser, error) { return e.Export(ctx, image.ID) })
	return image, err
}

// Close releases the unpacked images and the volumes. The engine is closed by its owner.
func (c *Containers) Close() (err error) {
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	for _, volumes := range c.store.volumesByDir {
		err = errors.Join(err, volumes.Close())
	}
	for _, image := range c.store.imageByName {
		err = errors.Join(err, image.folder.Close())
	}
	clear(c.store.volumesByDir)
	clear(c.store.imageByName)
	return err
}

// volumesAt replaces the volumes in a folder with new ones, unless a test command still holds them.
func (c *Containers) volumesAt(dir string, open func(dir string) (*isolate.Volumes, error)) (*isolate.Volumes, error) {
	if c == nil { // the guard ends their keeper
		return open(dir)
	}
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	if earlier := c.store.volumesByDir[dir]; earlier != nil {
		if earlier.IsHeld() {
			return earlier, nil
		}
		delete(c.store.volumesByDir, dir)
		if err := earlier.Close(); err != nil {
			return nil, err
		}
	}
	volumes, err := open(dir)
	if err == nil {
		c.store.volumesByDir[dir] = volumes
	}
	return volumes, err
}
