package engine

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"
)

// Spec says what to start. Fields that [proc.Spec] also has mean the same here.
type Spec struct {
	// Name is for people: relay.0, postgres. In a [Network] it is also the container's host name.
	Name string
	// Image names an image that is pulled according to [Options], or one that [Engine.Build] returned.
	Image string
	// Entrypoint and Command replace those of the image, unless they are nil.
	Entrypoint, Command []string
	// Env is added to the image's environment, as NAME=value.
	Env []string
	// Dir is the working directory and User the user inside the container. Empty means the image's default.
	Dir, User string
	// Ports maps each published TCP port in the container to a port on this machine. A value of 0 asks for a free
	// port. Ports stay the same over restarts. If a port is taken, the error wraps [ErrPortTaken].
	Ports map[int]int
	// Network is the network that the container joins. Nil means the engine's default network.
	Network *Network
	// Hosts maps extra host names to their addresses.
	Hosts map[string]string
	// Mounts maps paths in the container to folders and files on this machine. An engine on another machine cannot
	// mount them.
	Mounts map[string]string
	// Files are written into the container before its first start. The keys are paths in the container.
	Files map[string]File

	// Log is the file that the output is appended to, except standard output if Stdout is set. If Log is empty,
	// only [Container.Tail] has the output. MaxLog limits the log of one execution, in bytes: the first and the
	// last half of that size are kept. Zero means [proc.DefaultMaxLog].
	Log    string
	MaxLog int64
	// Secrets are replaced by *** in the log, in Tail and for Watch.
	Secrets []string
	// Stdin and Stdout give the caller the standard input and output.
	Stdin, Stdout bool
	// Watch, if set, is called with each line of output as it arrives, one call at a time.
	Watch func(line string)
}

// File is a file to write into a container.
type File struct {
	Text []byte
	// Mode holds the permission bits, for example 0o644. The owner is root.
	Mode int64
}

// ErrPortTaken means that another program is using a requested port.
var ErrPortTaken = errors.New("the port is taken")

// containerRequest translates a Spec into a request for testcontainers.
func (e *Engine) containerRequest(s Spec, image string, ports map[int]int) testcontainers.ContainerRequest {
	bindings := e.portBindings(ports)
	env := map[string]string{}
	for _, entry := range s.Env {
		name, value, _ := strings.Cut(entry, "=")
		env[name] = value
	}
	r := testcontainers.ContainerRequest{
		Name: e.uniqueName(s.Name), Image: image, Entrypoint: s.Entrypoint, Cmd: s.Command, Env: env, Labels: e.labels(),
		ConfigModifier: func(c *container.Config) {
			c.WorkingDir, c.User = s.Dir, s.User
			c.OpenStdin, c.StdinOnce, c.AttachStdin = s.Stdin, s.Stdin, s.Stdin
			c.AttachStdout, c.AttachStderr = true, true
		},
	}
	for port := range bindings {
		r.ExposedPorts = append(r.ExposedPorts, port.String())
	}
	if s.Network != nil {
		r.Networks = []string{s.Network.Name}
		r.NetworkAliases = map[string][]string{s.Network.Name: {s.Name}}
	}
	var created *container.HostConfig
	r.HostConfigModifier = func(h *container.HostConfig) {
		created = h
		for _, name := range slices.Sorted(maps.Keys(s.Hosts)) {
			h.ExtraHosts = append(h.ExtraHosts, name+":"+s.Hosts[name])
		}
		for _, inside := range slices.Sorted(maps.Keys(s.Mounts)) {
			h.Mounts = append(h.Mounts, mount.Mount{Type: mount.TypeBind, Source: s.Mounts[inside], Target: inside})
		}
		// The harness reads the output itself, so the engine need not store it on disk.
		h.LogConfig = container.LogConfig{Type: "none"}
	}
	// Without this hook, a container that asks for no port would publish all ports of its image to the network.
	r.LifecycleHooks = []testcontainers.ContainerLifecycleHooks{{PreCreates: []testcontainers.ContainerRequestHook{
		func(context.Context, testcontainers.ContainerRequest) error {
			created.PortBindings = bindings
			return nil
		},
	}}}
	return r
}

// portBindings translates the port map into the engine's format.
func (e *Engine) portBindings(ports map[int]int) network.PortMap {
	all := network.PortMap{}
	for inside, hostPort := range ports {
		port, _ := network.PortFrom(uint16(inside), network.TCP)
		all[port] = []network.PortBinding{{HostIP: e.bind, HostPort: strconv.Itoa(hostPort)}}
	}
	return all
}
