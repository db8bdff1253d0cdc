package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// sideServices holds the side services of one trial, or of the schema step. They have no proxies, and are in no history.
// A nil value stands for a target without side services.
type sideServices struct {
	list     []*sideService // in the order in which they started
	dir      string         // holds the folder of each service
	watchers sync.WaitGroup
	// isStopping is set before the harness kills the services, so that their exits count as no failure.
	isStopping atomic.Bool
	// startedByName has each *sideService that has an address. The namespaces read it while further services start.
	startedByName sync.Map
	// late has those of [Launcher.AddServers].
	late atomic.Pointer[[]*sideServices]
}

// sideService is one side service. It uses an [Instance] for its port, files, container and readiness check, but belongs
// to no group.
type sideService struct {
	name     string
	config   targets.Service
	instance *Instance
	// addr is where the processes of this machine reach the service. It is on loopback, also for a container.
	addr    string
	process Process // nil if the service did not start
	probe   *readinessProbe
	isReady bool
	// forwarders leads from addr to a service that runs from an image.
	forwarders forwarders
	// view is nil unless the service is a program of this machine, beside isolated roles.
	view *isolate.View
}

// StartServices starts the target's side services for a group, and waits until they are ready. It does nothing if the
// group has its services already. [Group.Release] stops them, also after an error.
func (l *Launcher) StartServices(g *Group, logsDir string) (err error) {
	if g.services == nil {
		g.services, err = l.startServices(g.ctx, logsDir, g.OnServiceExit)
	}
	return err
}

// ServiceError returns a [*TargetError] if a side service has exited. The trial then shows nothing about the outbox.
func (g *Group) ServiceError() error { return g.services.exitError() }

// startServices starts each service on a port and in a folder of its own. It calls onExit, which may be nil, if a service
// exits later. The caller must stop the services, also after an error.
func (l *Launcher) startServices(ctx context.Context, logsDir string, onExit func(error)) (*sideServices, error) {
	if len(l.Target.Services) == 0 {
		return nil, nil
	}
	all := &sideServices{dir: filepath.Join(l.ConfigFilesDir, filepath.Base(logsDir)+"-services")}
	if err := os.RemoveAll(all.dir); err != nil {
		return all, fmt.Errorf("empty the folder of the side services: %w", err)
	}
	for _, name := range l.Target.ServiceNames() {
		if _, err := l.startServiceOnce(ctx, all, name, logsDir); err != nil {
			return all, err
		}
	}
	for _, s := range all.list {
		if err := s.awaitReady(ctx); err != nil {
			return all, err
		}
		if s.isOneShot() {
			continue
		}
		all.watchers.Go(func() {
			if <-s.process.Done(); onExit != nil && !all.isStopping.Load() {
				onExit(all.exitError())
			}
		})
	}
	return all, nil
}

// startServiceOnce starts a service when those that it uses are ready. The manifest's check has ruled out cycles.
func (l *Launcher) startServiceOnce(ctx context.Context, all *sideServices, name, logsDir string) (*sideService, error) {
	if i := slices.IndexFunc(all.list, func(s *sideService) bool { return s.name == name }); i >= 0 {
		return all.list[i], nil
	}
	used := &sideServices{}
	for _, otherName := range l.Target.ServicesUsedBy(name) {
		other, err := l.startServiceOnce(ctx, all, otherName, logsDir)
		if err == nil {
			err = other.awaitReady(ctx)
		}
		if err != nil {
			return nil, err
		}
		used.list = append(used.list, other)
	}
	s := &sideService{name: name, config: l.Target.Services[name], instance: &Instance{ID: faults.Instance{Role: manifest.ServiceKey(name)}}}
	all.list = append(all.list, s)
	if err := l.configureService(ctx, all, s, used, logsDir); err != nil {
		return nil, err
	}
	all.startedByName.Store(name, s)
	return s, s.start(ctx)
}

// configureService gives the service its port, its folder, the addresses of the services that it uses, and its command.
func (l *Launcher) configureService(ctx context.Context, all *sideServices, s *sideService, used *sideServices, logsDir string) (err error) {
	in, p, key, dir := s.instance, s.config.Process, manifest.ServiceKey(s.name), filepath.Join(all.dir, s.name)
	in.ReadyRule, in.ReadyTimeout = cmp.Or(p.Ready, targets.Ready{Port: true}), p.StartBudget()
	in.Spec = proc.Spec{Name: key, Dir: p.Dir, LogPath: filepath.Join(logsDir, key+".log"), Guard: l.Guard, Secrets: l.Secrets}
	if err := l.provideImage(ctx, in, s.name); err != nil {
		return err
	}
	if in.Addresses.Services, err = used.addressesFor(in.container); err != nil {
		return err
	}
	if in.image != nil {
		return l.configureImageService(ctx, all, s)
	}
	if err := l.assignPortAndFiles(in, p.Files, dir); err != nil {
		return err
	}
	if c := in.container; c != nil {
		in.Addresses.Files = c.config.FilesInside()
		s.addr, err = c.forwarders.add("127.0.0.1:0", c.dial)
	} else {
		in.Addresses.Files, s.addr = dir, net.JoinHostPort("127.0.0.1", in.Addresses.Port)
		in.Spec.Dir, in.Spec.Env = l.Target.WorkDir(p), environmentWithoutHarnessVars()
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("prepare %s: %w", key, err)
	}
	in.Spec.Env = append(in.Spec.Env, manifest.EnvPort+"="+in.Addresses.Port)
	err = expandCommand(&in.Spec, key+".start", p.Start, key+".env", p.Env, in.Addresses)
	in.Spec.Env = l.Clock.Env(in.Spec.Env)
	return cmp.Or(err, l.showOverlaysTo(ctx, s))
}

func (s *sideService) start(ctx context.Context) error {
	spec, probe, err := s.instance.prepareStart(s.instance.Spec.Argv)
	if err != nil {
		return fmt.Errorf("start %s: %w", spec.Name, err)
	}
	s.probe = probe
	if s.process, err = startProcess(ctx, spec, s.instance.container); err != nil {
		return cmp.Or[error](ctx.Err(), &TargetError{
			Stage: StageServices, What: "the side service " + s.name + " does not start: " + err.Error(), Mend: "install it, or correct " + spec.Name + " in the manifest",
		})
	}
	return nil
}

func (s *sideService) awaitReady(ctx context.Context) error {
	in := s.instance
	if s.isOneShot() {
		return s.awaitCompletion(ctx)
	}
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	s.isReady = s.isReady || s.probe.awaitReady(waiting, s.process, in.ReadyTimeout, giveUp)
	switch {
	case s.isReady || ctx.Err() != nil:
		return ctx.Err()
	case s.process.State().Exited:
		return cmp.Or(in.CheckPortFree(), s.exitError("before it was ready"))
	}
	where := "{{.Port}}"
	if in.container != nil || in.image != nil {
		where = "port " + in.Addresses.Port + " of all addresses in its container"
	}
	return s.newError(fmt.Sprintf("was not ready within %v: waited for %s", in.ReadyTimeout, s.probe),
		fmt.Sprintf("have it listen on %s, correct %[2]s.ready, or raise %[2]s.ready-within", where, in.Spec.Name))
}

func (s *sideService) exitError(when string) error {
	state, fix := s.process.State(), "fix the error in its log; no fault was injected into it"
	if state.Code == 0 && state.Err == nil {
		fix = FixRunInForeground // a program that daemonizes exits in this way
	}
	return s.newError(fmt.Sprintf("%s %s", state, when), fix)
}

func (s *sideService) newError(what, fix string) error {
	e := &TargetError{Stage: StageServices, What: "the side service " + s.name + " " + what, Mend: fix}
	if isolation := s.instance.isolation; isolation != nil {
		e.Refused = isolation.describeRefused()
	}
	return e.withLog(newProcessLog(s.instance.Spec.LogPath, s.process.Tail()))
}

// exitError returns the error for the first service that was ready and has exited by itself, or nil.
func (all *sideServices) exitError() error {
	for _, s := range all.services() {
		if s.isReady && s.process.State().Exited && !all.isStopping.Load() {
			return s.exitError("while the target needed it")
		}
	}
	return nil
}

func (all *sideServices) services() []*sideService {
	if all == nil {
		return nil
	}
	list := all.list
	for _, late := range all.lateOnes() {
		list = slices.Concat(list, late.list)
	}
	return list
}

func (all *sideServices) lateOnes() []*sideServices {
	if late := all.late.Load(); late != nil {
		return *late
	}
	return nil
}

// addressesFor returns the addresses of the services for a process in the container c, or on this machine if c is nil.
func (all *sideServices) addressesFor(c *container) (map[string]manifest.ServiceAddress, error) {
	addresses := map[string]manifest.ServiceAddress{}
	for _, s := range all.services() {
		addr := s.addr
		if c != nil {
			var err error
			if addr, err = c.forwardToService(s); err != nil {
				return nil, fmt.Errorf("lead a container to the side service %s: %w", s.name, err)
			}
		}
		host, port, _ := net.SplitHostPort(addr)
		addresses[s.name] = manifest.ServiceAddress{Host: host, Port: port, Addr: addr}
	}
	return addresses, nil
}

// stop kills the services, and removes their containers and their folders.
func (all *sideServices) stop() (err error) {
	if all == nil {
		return nil
	}
	all.isStopping.Store(true)
	for _, late := range all.lateOnes() {
		err = errors.Join(err, late.stop())
	}
	var containers []*container
	for _, s := range all.list {
		if s.process != nil {
			err = errors.Join(err, s.process.Kill())
		}
		s.forwarders.close()
		if err = errors.Join(err, s.instance.releasePort(), s.instance.isolation.close(), s.view.Close()); s.instance.container != nil {
			containers = append(containers, s.instance.container)
		}
	}
	if err == nil { // otherwise a process may still run, and its watcher would never end
		all.watchers.Wait()
	}
	return errors.Join(err, removeContainers(containers), os.RemoveAll(all.dir))
}
