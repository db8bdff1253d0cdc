package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// A side service from an image has a network of its own, which leads to the other side services and to nothing else.

// configureImageService is the end of [Launcher.configureService] for such a service.
func (l *Launcher) configureImageService(ctx context.Context, all *sideServices, s *sideService) (err error) {
	in, p, key := s.instance, s.config.Process, manifest.ServiceKey(s.name)
	in.isolation = &isolation{launcher: l, name: key, role: key, image: in.image, services: all, port: in.image.servicePort()}
	in.Addresses.Files = p.FilesInside()
	if err := l.assignPortAndFiles(in, p.Files, ""); err != nil {
		return err
	}
	in.image.begin(&in.Spec, p.Dir, []string{manifest.EnvPort + "=" + in.Addresses.Port})
	if err := cmp.Or(expandCommand(&in.Spec, key+".start", p.Start, key+".env", p.Env, in.Addresses), in.image.complete(&in.Spec, l.Clock)); err != nil {
		return err
	}
	var routes isolate.Routes
	for _, name := range l.Target.ServiceNames() {
		route := all.routeTo(name, l.Target.Services[name], in.Addresses.Services[name].Addr)
		if name == s.name { // only its names lead back to it
			route.Ports = nil
		}
		routes.Services = append(routes.Services, route)
	}
	if err := in.isolation.openNamespace(ctx, routes, &in.Spec); err != nil {
		return err
	}
	if s.addr, err = s.forwarders.add(loopbackAddress(0), in.dial); err != nil {
		return fmt.Errorf("prepare %s: %w", key, err)
	}
	return nil
}

// servicePort takes a port that the image exposes if neither the manifest nor the compose file names one.
func (p *imageProcess) servicePort() int {
	port, _ := strconv.Atoi(p.config.Listens())
	if exposed := p.image.Ports; p.config.Port == 0 && len(exposed) > 0 && !slices.Contains(exposed, port) {
		return exposed[0]
	}
	return port
}

// routeTo returns how a namespace reaches a service, which need not have started yet.
func (all *sideServices) routeTo(name string, config targets.Service, addr string) isolate.Service {
	route := isolate.Service{Name: name, Addr: addr, Ports: config.Replaces}
	if config.InContainer() {
		route.Hosts = append([]string{name}, manifest.DeploymentOf(config.Container).HostNames...)
	}
	route.Dial = func(ctx context.Context, port int) (net.Conn, error) {
		started, isStarted := all.startedByName.Load(name)
		if !isStarted {
			return nil, errors.New("the side service has not started yet")
		}
		s := started.(*sideService)
		if s.instance.image != nil {
			return s.instance.dialPort(ctx, port)
		}
		return new(net.Dialer).DialContext(ctx, "tcp", s.addr)
	}
	return route
}

// isOneShot reports whether the service does its work and exits, as one that creates a bucket does.
func (s *sideService) isOneShot() bool {
	return s.instance.image != nil && manifest.DeploymentOf(s.config.Container).MustComplete
}

func (s *sideService) awaitCompletion(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(maxTimeoutFactor * s.instance.ReadyTimeout):
		return s.newError(fmt.Sprintf("did not end within %v", maxTimeoutFactor*s.instance.ReadyTimeout), "raise "+s.instance.Spec.Name+".ready-within")
	case <-s.process.Done():
	}
	if s.process.State().Code != 0 {
		return s.exitError("before its work was done")
	}
	return nil
}
