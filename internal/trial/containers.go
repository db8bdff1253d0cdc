package trial

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/targets"
)

// Containers are what roles in containers need and trials can share: the engine, the
// images that were built, and networks, no network to two instances at a time. The jobs
// of a run share one. What it made goes with the engine.
type Containers struct {
	connect func(ctx context.Context) (*engine.Engine, error)

	mu     sync.Mutex
	free   []*engine.Network
	images map[string]string // by what they were built from
}

// NewContainers makes nothing yet: connect is called when a role is in a container, each
// time. It returns the same engine until that is closed, which removes all that was made.
func NewContainers(connect func(ctx context.Context) (*engine.Engine, error)) *Containers {
	return &Containers{connect: connect, images: map[string]string{}}
}

// prepareImage finds out before the first trial that there is no engine, or that an image
// cannot be built.
func (j *Job) prepareImage(ctx context.Context, role string) error {
	of := j.Target.Process(role).Container
	if !of.InContainer() {
		return nil
	}
	if j.Containers == nil {
		return fmt.Errorf("run %s in a container: the job was given none", role)
	}
	if _, err := j.Containers.connect(ctx); err != nil {
		return fmt.Errorf("run %s in a container: %w", role, err)
	}
	_, err := j.Containers.image(ctx, j.Target, role, of)
	return err
}

// image is the name of a role's image, which is built if that is what the manifest says.
// Its error is a [*TargetError] when it cannot be built.
func (c *Containers) image(ctx context.Context, target targets.Target, role string, of targets.Container) (string, error) {
	if of.Dockerfile == "" {
		return of.Image, nil
	}
	e, err := c.connect(ctx)
	if err != nil {
		return "", fmt.Errorf("build the image of %s: %w", role, err)
	}
	dir, file := target.BuildFolder(of)
	key := fmt.Sprintf("%q %q %q", dir, file, of.Arguments) // maps are printed in the order of their keys
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.images[key] != "" {
		return c.images[key], nil
	}
	name, err := e.Build(ctx, engine.Dockerfile{Dir: dir, File: filepath.FromSlash(file), Args: of.Arguments})
	if err != nil {
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		return "", &TargetError{
			Stage: StageBuild, What: fmt.Sprintf("the image of %s cannot be built from %s: %v", role, of.Dockerfile, err),
			Mend: "what the Dockerfile copies has to be there, or be made by the commands of build; by hand, this has to succeed: " + buildCommand(dir, file, of.Arguments),
		}
	}
	c.images[key] = name
	return name, nil
}

// buildCommand builds an image as we do, for people. It only names the arguments, whose
// values may be secret; docker takes them from the environment then.
func buildCommand(dir, file string, arguments map[string]string) string {
	words := []string{"docker", "build", "--file", filepath.Join(dir, filepath.FromSlash(file))}
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		words = append(words, "--build-arg", name)
	}
	return strings.Join(append(words, dir), " ")
}

// network takes a network that nobody uses. The caller gives it back.
func (c *Containers) network(ctx context.Context) (*engine.Engine, *engine.Network, error) {
	e, err := c.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	c.mu.Lock()
	if last := len(c.free) - 1; last >= 0 {
		n := c.free[last]
		c.free = c.free[:last]
		c.mu.Unlock()
		return e, n, nil
	}
	c.mu.Unlock()
	n, err := e.Network(ctx)
	return e, n, err
}

func (c *Containers) giveBack(n *engine.Network) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.free = append(c.free, n)
}
