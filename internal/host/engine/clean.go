package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	images "github.com/moby/moby/api/types/image"
	"github.com/moby/moby/client"
)

// Leftover is a container, network or image that a run has created.
type Leftover struct {
	// Kind is container, network or image.
	Kind string
	Name string
	// RunID identifies the run that created the resource. See [Options].
	RunID string
	// KeepReason says why Clean did not remove the resource. KeepReason is empty if the resource was removed.
	KeepReason string
}

// removeRetryInterval is the pause between two attempts to remove a run's remaining containers, networks and
// images.
const removeRetryInterval = 50 * time.Millisecond

// CleanupKind is the name under which [CleanUpRun] is registered with the guard process.
const CleanupKind = "remove-containers"

// CleanUpRun removes all containers, networks and images of a run. The guard process calls CleanUpRun if the
// harness is killed.
func CleanUpRun(ctx context.Context, run string) error {
	e, err := findEngine(ctx)
	if err != nil {
		return fmt.Errorf("remove the containers of the run %s: %w", run, err)
	}
	return errors.Join(e.removeRun(ctx, run), e.client.Close())
}

// Clean lists the containers, networks and images of all runs, and removes those whose harness process is dead.
// Clean keeps the resources of runs that are still alive, and of runs on other machines. The error is a
// [*MissingError] if no engine answers.
func Clean(ctx context.Context) ([]Leftover, error) {
	e, err := Connect(ctx, Options{})
	if err != nil {
		return nil, err
	}
	defer func() { _ = e.client.Close() }()
	all, err := e.listByLabel(ctx, runLabel)
	if err != nil {
		return nil, err
	}
	var list []Leftover
	var errs []error
	for _, t := range all {
		found := Leftover{Kind: t.kind, Name: t.name, RunID: t.labels[runLabel], KeepReason: reasonToKeep(t.labels)}
		if found.KeepReason == "" {
			if err := e.remove(ctx, t); err != nil {
				found.KeepReason = err.Error()
				errs = append(errs, err)
			}
		}
		if !t.isParentImage {
			list = append(list, found)
		}
	}
	return list, errors.Join(errs...)
}

// removeRun removes all containers, networks and images of a run. removeRun repeats the search until nothing is
// left, because the engine may still be creating a resource that the run requested.
func (e *Engine) removeRun(ctx context.Context, run string) error {
	const maxAttempts = 5
	ctx, cancel := context.WithTimeout(ctx, maxAttempts*requestTimeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		all, err := e.listByLabel(ctx, runLabel+"="+run)
		if err != nil || len(all) == 0 {
			return err
		}
		if err = e.removeAll(ctx, all); err != nil && attempt == maxAttempts {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(removeRetryInterval):
		}
	}
}

// removeAll removes the containers first, then the networks, and then the images. The containers are removed in
// parallel, because each removal is slow.
func (e *Engine) removeAll(ctx context.Context, all []resource) error {
	errs := make([]error, len(all))
	for _, kind := range []string{kindContainer, kindNetwork} {
		var removing sync.WaitGroup
		for i, t := range all {
			if t.kind == kind {
				removing.Go(func() { errs[i] = e.remove(ctx, t) })
			}
		}
		removing.Wait()
	}
	for i, t := range all {
		if t.kind == kindImage { // images are removed one at a time, because some images are built on others
			errs[i] = e.remove(ctx, t)
		}
	}
	return errors.Join(errs...)
}

// resource is a container, network or image in the engine.
type resource struct {
	kind, id, name string
	labels         map[string]string
	isParentImage  bool // another image of the run is built on this one
}

const (
	kindContainer = "container"
	kindNetwork   = "network"
	kindImage     = "image"
)

// listByLabel lists the resources with a label, in an order in which they can be removed.
func (e *Engine) listByLabel(ctx context.Context, label string) ([]resource, error) {
	filters := make(client.Filters).Add("label", label)
	containers, err := e.client.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, fmt.Errorf("list our containers: %w", err)
	}
	networks, err := e.client.NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	if err != nil {
		return nil, fmt.Errorf("list our networks: %w", err)
	}
	built, err := e.client.ImageList(ctx, client.ImageListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, fmt.Errorf("list our images: %w", err)
	}
	var all []resource
	for _, c := range containers.Items {
		name := c.ID
		if len(c.Names) > 0 {
			name = strings.TrimPrefix(c.Names[0], "/")
		}
		all = append(all, resource{kindContainer, c.ID, name, c.Labels, false})
	}
	for _, n := range networks.Items {
		all = append(all, resource{kindNetwork, n.ID, n.Name, n.Labels, false})
	}
	return append(all, imagesInRemovalOrder(built.Items)...), nil
}

// imagesInRemovalOrder sorts images so that each comes before the image that it is built on.
func imagesInRemovalOrder(list []images.Summary) []resource {
	parents, isParent := map[string]string{}, map[string]bool{}
	for _, i := range list {
		parents[i.ID], isParent[i.ParentID] = i.ParentID, true
	}
	depth := func(id string) (n int) {
		for ; parents[id] != ""; id = parents[id] {
			n++
		}
		return n
	}
	slices.SortStableFunc(list, func(a, b images.Summary) int { return depth(b.ID) - depth(a.ID) })
	var all []resource
	for _, i := range list {
		_, name, _ := strings.Cut(i.ID, ":")
		name = name[:min(12, len(name))] // the short id that docker images shows
		for _, tag := range i.RepoTags {
			if tag != "<none>:<none>" {
				name = tag
			}
		}
		all = append(all, resource{kindImage, i.ID, name, i.Labels, isParent[i.ID]})
	}
	return all
}

// remove removes a resource. It is not an error if the resource is gone, or if another process is removing it.
func (e *Engine) remove(ctx context.Context, t resource) (err error) {
	switch t.kind {
	case kindContainer:
		_, err = e.client.ContainerRemove(ctx, t.id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	case kindNetwork:
		_, err = e.client.NetworkRemove(ctx, t.id, client.NetworkRemoveOptions{})
	case kindImage:
		// This call does not remove parent images. If the run built a parent image, that image has the run's
		// labels and is removed by a separate call.
		_, err = e.client.ImageRemove(ctx, t.id, client.ImageRemoveOptions{Force: true})
		if err != nil { // if another process removes the image at the same time, the engine returns an error other than "not found"
			if _, inspectErr := e.client.ImageInspect(ctx, t.id); errdefs.IsNotFound(inspectErr) {
				return nil
			}
		}
	}
	if err == nil || errdefs.IsNotFound(err) || t.kind == kindContainer && errdefs.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("remove the %s %s: %w", t.kind, t.name, err)
}
