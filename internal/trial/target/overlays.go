package target

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// overlays takes what the processes of an isolated target write into the user's folders, or into volumes. The mounts last for a
// whole job, so that caches serve its next trial too.
type overlays struct {
	// Folders is for the programs of this machine.
	isolate.Folders
	// isOfRole has the names of the volumes that belong to a saved state. Any other holds the data of a side service.
	isOfRole sync.Map
}

// openOverlays gives the job fresh overlays, and closes those of the job that had its servers before.
func (l *Launcher) openOverlays(ctx context.Context) error {
	if !l.Target.Isolate {
		return nil
	}
	volumes, err := l.Containers.volumesAt(filepath.Join(l.ConfigFilesDir, "volumes"), func(dir string) (*isolate.Volumes, error) {
		return isolate.OpenVolumes(ctx, l.SelfCommand, l.Guard, dir)
	})
	if err != nil {
		return fmt.Errorf("prepare the overlays: %w", err)
	}
	l.Files.overlays = &overlays{Folders: isolate.Folders{Volumes: volumes}}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(workFolders(l.Target), mountedFolders(l.Target))))) {
		if err := volumes.Overlay(path); err != nil {
			l.warnOfRealWrites(path, err)
			continue
		}
		l.Files.overlays.isOfRole.Store(path, true)
		l.Files.overlays.Overlaid = append(l.Files.overlays.Overlaid, path)
	}
	return nil
}

// warnOfRealWrites says nothing if all processes come from images. They never see the real folder.
func (l *Launcher) warnOfRealWrites(dir string, why error) {
	isLocal := func(p targets.Process) bool { return len(p.Start) > 0 && !p.InContainer() }
	if l.Warn != nil && slices.ContainsFunc(slices.Collect(maps.Values(processesByKey(l.Target))), isLocal) {
		l.Warn(fmt.Sprintf("each trial of the service writes into the real folder %s, and may change your files there (%v); run outboxtest in a copy of it", dir, why))
	}
}

// workFolders returns the outermost of the manifest's folder and of those in which programs of this machine run.
func workFolders(t targets.Target) []string {
	dirs := []string{t.CommandDir(manifest.Command{})}
	for _, p := range processesByKey(t) {
		if p.InContainer() {
			continue
		}
		dirs = append(dirs, t.WorkDir(p))
		for _, c := range p.Beside {
			dirs = append(dirs, t.CommandDir(c))
		}
	}
	return outermost(realPaths(dirs...))
}

// mountedFolders returns the folders that the roles' images mount. A test command finds the roles' files there.
func mountedFolders(t targets.Target) (dirs []string) {
	for _, role := range TestedRoles(t) {
		if p := t.Process(role); manifest.RunsFromImage(t.Manifest, p) {
			dirs = append(dirs, realPaths(slices.Collect(maps.Values(p.Mounts))...)...)
		}
	}
	return slices.DeleteFunc(dirs, func(dir string) bool {
		info, err := os.Stat(dir)
		return err != nil || !info.IsDir()
	})
}

// realPaths leaves out what does not exist.
func realPaths(paths ...string) (resolved []string) {
	for _, path := range paths {
		if absolute, err := filepath.Abs(path); err == nil {
			if path, err = filepath.EvalSymlinks(absolute); err == nil {
				resolved = append(resolved, path)
			}
		}
	}
	return resolved
}

func outermost(paths []string) (kept []string) {
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		if !isBelowAny(path, kept) {
			kept = append(kept, path)
		}
	}
	return kept
}

func isBelowAny(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return path != dir && strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/") })
}

// Folders returns what an isolated program of this machine sees in place of the user's folders.
func (l *Launcher) Folders() isolate.Folders {
	if l.Files.overlays == nil {
		return isolate.Folders{}
	}
	// The harness exchanges files with the processes in these, and any of them may lie in the user's folder.
	own := []string{os.TempDir(), filepath.Dir(l.ConfigFilesDir), l.ConfigFilesDir, l.LogsDir}
	if cache, err := usercache.Path(); err == nil {
		own = append(own, cache)
	}
	if c := l.Stack.Clock; c != nil {
		own = append(own, c.Dir())
	}
	folders := l.Files.overlays.Folders
	folders.Shared = outermost(slices.DeleteFunc(realPaths(own...), func(dir string) bool {
		return !isBelowAny(dir, folders.Overlaid) || slices.Contains(folders.Overlaid, dir)
	}))
	return folders
}

// Folders is [Launcher.Folders], or the zero value unless the instance is isolated.
func (in *Instance) Folders() isolate.Folders {
	if in.isolation == nil {
		return isolate.Folders{}
	}
	return in.isolation.launcher.Folders()
}

// showOverlaysTo lets a side service of this machine see the files of the roles.
func (l *Launcher) showOverlaysTo(ctx context.Context, s *sideService) (err error) {
	folders := l.Folders()
	if len(folders.Overlaid) == 0 || s.instance.container != nil {
		return nil
	}
	if s.view, err = isolate.OpenView(ctx, isolate.Options{SelfCommand: l.SelfCommand, Guard: l.Guard, Folders: folders}); err != nil {
		return fmt.Errorf("give %s the overlays: %w", s.instance.Spec.Name, err)
	}
	s.instance.Spec.Launch = s.view.Launch
	return nil
}
