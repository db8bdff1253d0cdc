package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/rootfs"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// clockDirInImage is not the clock's own path, because an entrypoint may empty /tmp.
const clockDirInImage = "/.outboxtest-clock"

var notInHostnamePattern = lazyregexp.New(`[^A-Za-z0-9]+`)

// imageProcess is what an instance, a side service or a migration needs to run from an image as a process of this machine.
type imageProcess struct {
	image    *unpackedImage
	config   targets.Container
	user     rootfs.User
	hostname string
	// sharedByTarget is [isolate.Image.SharedByTarget], and contentByPath has the files that each start writes into the image.
	sharedByTarget, contentByPath map[string]string
	// spec is that of the process before anything has wrapped it. It is set when the namespace opens.
	spec proc.Spec
}

// newImageProcess returns nil unless the process runs from an image. Its name becomes the name of its host.
func (l *Launcher) newImageProcess(ctx context.Context, key, name string, p targets.Process) (_ *imageProcess, err error) {
	if !manifest.RunsFromImage(l.Target.Manifest, p) {
		return nil, nil
	}
	const maxHostnameBytes = 63
	name = notInHostnamePattern.ReplaceAllString(name, "-")
	process := &imageProcess{config: p.Container, hostname: name[max(0, len(name)-maxHostnameBytes):], sharedByTarget: map[string]string{}, contentByPath: map[string]string{}}
	if process.image, err = l.Containers.unpack(ctx, l.Target, key, p.Container); err != nil {
		return nil, err
	}
	if process.user, err = process.image.folder.User(cmp.Or(p.User, process.image.User)); err != nil {
		return nil, &TargetError{Stage: StageStart, What: key + " does not start: " + err.Error(), Mend: "add the user to the image, or name it by its number"}
	}
	return process, nil
}

// provideImage gives the instance its container or its image, if its role has one.
func (l *Launcher) provideImage(ctx context.Context, in *Instance, name string) (err error) {
	if in.image, err = l.newImageProcess(ctx, in.ID.Role, name, l.Target.Process(in.ID.Role)); err != nil || in.image != nil {
		return err
	}
	in.container, err = l.newContainer(ctx, in.ID.Role)
	return err
}

// begin gives a spec the image's directory, variables and stop signal. It inherits nothing from this machine.
func (p *imageProcess) begin(s *proc.Spec, dir string, env []string) {
	s.Dir = path.Join("/", cmp.Or(dir, p.image.Dir))
	s.Env = slices.Concat([]string{"PATH=" + isolate.DefaultSearchPath, "HOME=" + p.user.Home, "HOSTNAME=" + p.hostname}, p.image.Env, env)
	signal := strings.ToUpper(cmp.Or(p.config.StopSignal, p.image.StopSignal))
	number, _ := strconv.Atoi(signal) // it may be a name
	s.StopSignal = cmp.Or(syscall.Signal(number), unix.SignalNum("SIG"+strings.TrimPrefix(signal, "SIG")))
}

// command joins the entrypoint and its arguments as an engine does: another entrypoint also drops the image's command.
func (p *imageProcess) command(arguments []string) []string {
	entrypoint, command := p.image.Entrypoint, p.image.Command
	if p.config.Entrypoint != nil {
		entrypoint, command = p.config.Entrypoint, nil
	}
	if slices.Equal(entrypoint, []string{""}) {
		entrypoint = nil
	}
	if len(arguments) > 0 {
		command = arguments
	}
	return slices.Concat(entrypoint, command)
}

// complete follows [imageProcess.begin] when the spec has its arguments and its variables. The clock may be nil.
func (p *imageProcess) complete(s *proc.Spec, c *clock.Clock) (err error) {
	if s.Argv = p.command(s.Argv); c == nil {
		return nil
	}
	if p.sharedByTarget[clockDirInImage], err = c.Share(); err != nil {
		return fmt.Errorf("open the clock to %s: %w", s.Name, err)
	}
	s.Env = c.EnvAt(clockDirInImage, s.Env)
	return nil
}

func (p *imageProcess) addFiles(files instanceFiles) {
	for name, content := range files.contentByPath {
		p.contentByPath[path.Join(files.dir, name)] = content
	}
}

// volumes returns an overlay for each mount of the compose file, so that no trial changes the user's files.
func (p *imageProcess) volumes() map[string]isolate.Volume {
	volumeByTarget := map[string]isolate.Volume{}
	for target, source := range p.config.Mounts {
		// A socket, such as the engine's, would let the program act on the user's own things.
		if info, err := os.Stat(source); err != nil || info.IsDir() || info.Mode().IsRegular() {
			volumeByTarget[path.Clean(target)] = isolate.VolumeOf(append(realPaths(source), source)[0])
		}
	}
	nameByTarget := map[string]string{}
	for _, target := range p.image.Volumes {
		nameByTarget[path.Clean(target)] = ""
	}
	maps.Copy(nameByTarget, manifest.DeploymentOf(p.config).VolumeByTarget)
	for _, target := range slices.Sorted(maps.Keys(nameByTarget)) {
		// The image's own overlay serves as an anonymous volume, unless a mount hides that part of it.
		name, isHidden := nameByTarget[target], isBelowAny(target, slices.Collect(maps.Keys(volumeByTarget)))
		if _, isTaken := volumeByTarget[target]; !isTaken && (name != "" || isHidden) {
			volumeByTarget[target] = isolate.Volume{Name: cmp.Or(name, p.hostname+":"+target), Root: p.image.folder.Path, Path: target}
		}
	}
	return volumeByTarget
}

// OriginsDir is the folder for the journals of the lines of code. A process in an image sees it at the same path.
func (l *Launcher) OriginsDir() string { return filepath.Join(l.ConfigFilesDir, "origins") }

// options returns the value of [isolate.Options.Image], which is nil for a nil process.
func (p *imageProcess) options(l *Launcher) (*isolate.Image, error) {
	if p == nil {
		return nil, nil
	}
	layer := filepath.Join(l.ConfigFilesDir, "image")
	// The first call makes the private folder around both.
	if err := errors.Join(os.MkdirAll(layer, 0o700), os.MkdirAll(l.OriginsDir(), 0o700), os.Chmod(l.OriginsDir(), 0o755)); err != nil {
		return nil, fmt.Errorf("make the folders for an image: %w", err)
	}
	p.sharedByTarget[l.OriginsDir()] = l.OriginsDir()
	return &isolate.Image{
		Folder: p.image.folder.Path, Layer: layer, Hostname: p.hostname, UID: p.user.UID, GID: p.user.GID, Groups: p.user.Groups,
		SharedByTarget: p.sharedByTarget, VolumeByTarget: p.volumes(), Volumes: l.Files.overlays.Volumes,
	}, nil
}

// enter changes the spec so that its process starts in the namespace's image. It does nothing for a nil process.
func (p *imageProcess) enter(n *isolate.Namespace, spec *proc.Spec) error {
	if p == nil {
		return nil
	}
	spec.Root = n.Root()
	p.spec = *spec
	return errors.Join(n.WriteFiles(p.user.Files), n.WriteFiles(p.contentByPath))
}

// commandBeside returns the spec of a further command in the image, with the process's directory and variables.
func (p *imageProcess) commandBeside(argv []string) proc.Spec {
	s := p.spec
	return proc.Spec{Name: argv[0], Argv: argv, Dir: s.Dir, Env: s.Env, Secrets: s.Secrets, Guard: s.Guard, Launch: s.Launch, Root: s.Root}
}

// healthCheck returns the command of a compose service's health check, if another service waits for it. Otherwise Compose only shows its
// result, and a file may work although the check never passes. The result is nil for a nil process.
func (p *imageProcess) healthCheck() []string {
	if p == nil || !manifest.DeploymentOf(p.config).MustBeHealthy {
		return nil
	}
	test := manifest.DeploymentOf(p.config).HealthCheck
	if len(test) == 0 {
		test = p.image.HealthCheck
	}
	switch {
	case len(test) < 2:
		return nil
	case test[0] == "CMD-SHELL":
		return []string{"/bin/sh", "-c", test[1]}
	}
	return test[1:]
}

// checkHealth runs the health check once.
func (p *imageProcess) checkHealth(ctx context.Context) (result string, isHealthy bool) {
	check, err := proc.Start(ctx, p.commandBeside(p.healthCheck()))
	if err != nil {
		return err.Error(), false
	}
	select {
	case <-check.Done():
	case <-ctx.Done():
		_ = check.Kill() // the next check says whether the process is ready
		return "its health check did not end", false
	}
	return strings.TrimSuffix(fmt.Sprintf("its health check %s: %s", check.State(), lastLineOf(check.Tail())), ": "), check.State().Code == 0
}

// Image says where the instance's files come from. It is nil unless the instance runs from an image.
func (in *Instance) Image() *callsite.Image {
	p := in.image
	if p == nil {
		return nil
	}
	return &callsite.Image{Folder: p.image.folder.Path, Mounts: p.config.Mounts, SourcesAsOf: p.image.sourcesAsOf}
}
