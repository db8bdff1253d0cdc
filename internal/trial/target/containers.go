package target

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/targets"
)

// Containers holds the resources that trials share when roles run in containers: the container engine, the built
// images and a pool of networks. Only one instance uses a network at a time. All jobs of a run share one
// Containers value. Closing the engine removes everything that the engine created.
type Containers struct {
	connectToEngine func(ctx context.Context) (*engine.Engine, error)

	mu                     sync.Mutex
	freeNetworks           []*engine.Network
	imageNameByBuildInputs map[string]string // the key is the build folder, the Dockerfile, its stage and the build arguments
	store                  imageStore
}

// NewContainers returns a Containers that has no images and no networks yet. The function connect is called each
// time that a role needs a container. That function must return the same engine until the engine is closed.
func NewContainers(connect func(ctx context.Context) (*engine.Engine, error)) *Containers {
	return &Containers{
		connectToEngine: connect, imageNameByBuildInputs: map[string]string{},
		store: imageStore{imageByName: map[string]*unpackedImage{}, volumesByDir: map[string]*isolate.Volumes{}},
	}
}

// prepareImage checks, before the first trial, that a container engine is available and that the role's image can
// be built.
func (l *Launcher) prepareImage(ctx context.Context, role string, config targets.Container) error {
	if l.Target.Unpack {
		_, err := l.Containers.unpack(ctx, l.Target, role, config)
		return err
	}
	if l.Containers == nil {
		return fmt.Errorf("run %s in a container: the job has no container engine", role)
	}
	if _, err := l.Containers.connectToEngine(ctx); err != nil {
		return fmt.Errorf("run %s in a container: %w", role, err)
	}
	_, err := l.Containers.ensureImage(ctx, l.Target, role, config)
	return err
}

// ensureImage returns the name of the role's image, and builds it first if the manifest names a Dockerfile. The
// error is a [*TargetError] if the build fails.
func (c *Containers) ensureImage(ctx context.Context, target targets.Target, role string, config targets.Container) (string, error) {
	if config.Dockerfile == "" {
		return config.Image, nil
	}
	build, err := c.builder(ctx, target)
	if err != nil {
		return "", fmt.Errorf("build the image of %s: %w", role, err)
	}
	dir, file := target.BuildFolder(config)
	key := fmt.Sprintf("%q %q %q %q %t", dir, file, config.Stage, config.Arguments, target.Unpack) // fmt prints a map in the order of its keys
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.imageNameByBuildInputs[key] != "" {
		return c.imageNameByBuildInputs[key], nil
	}
	name, err := build(ctx, engine.Dockerfile{Dir: dir, File: filepath.FromSlash(file), Args: config.Arguments, Stage: config.Stage})
	if err != nil {
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		return "", &TargetError{
			Stage: StageBuild, What: fmt.Sprintf("the image of %s cannot be built from %s: %v", role, config.Dockerfile, err),
			Mend: "every file that the Dockerfile copies must exist, or be created by a build command; this command must succeed when you run it yourself: " + dockerBuildCommand(dir, file, config.Stage, config.Arguments),
		}
	}
	c.imageNameByBuildInputs[key] = name
	return name, nil
}

func (c *Containers) builder(ctx context.Context, target targets.Target) (func(context.Context, engine.Dockerfile) (string, error), error) {
	if !target.Unpack {
		e, err := c.connectToEngine(ctx)
		return e.Build, err
	}
	source, err := c.imageSource(ctx)
	if err != nil {
		return nil, err
	}
	return source.BuildWithCache, nil // the image has to keep its id, or each run would unpack it again
}

// dockerBuildCommand returns the docker command with which a user can repeat the build. The command omits the values of
// the build arguments, because they may be secret. Docker then reads the values from the environment.
func dockerBuildCommand(dir, file, stage string, arguments map[string]string) string {
	words := []string{"docker", "build", "--file", filepath.Join(dir, filepath.FromSlash(file))}
	if stage != "" {
		words = append(words, "--target", stage)
	}
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		words = append(words, "--build-arg", name)
	}
	return strings.Join(append(words, dir), " ")
}

// takeNetwork returns a network that no instance uses. The caller must release it.
func (c *Containers) takeNetwork(ctx context.Context) (*engine.Engine, *engine.Network, error) {
	e, err := c.connectToEngine(ctx)
	if err != nil {
		return nil, nil, err
	}
	c.mu.Lock()
	if last := len(c.freeNetworks) - 1; last >= 0 {
		n := c.freeNetworks[last]
		c.freeNetworks = c.freeNetworks[:last]
		c.mu.Unlock()
		return e, n, nil
	}
	c.mu.Unlock()
	n, err := e.CreateNetwork(ctx)
	return e, n, err
}

func (c *Containers) releaseNetwork(n *engine.Network) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.freeNetworks = append(c.freeNetworks, n)
}
