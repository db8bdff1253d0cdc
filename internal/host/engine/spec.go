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

// Spec describes a container to start. A field that also exists in [proc.Spec] has the same meaning in both types.
type Spec struct {
	// Name identifies the container in messages, for example "relay.0" or "postgres". In a [Network], Name is also
	// the container's host name.
	Name string
	// Image is the name of the container's image. The image is pulled according to [Options], unless
	// [Engine.Build] built it.
	Image string
	// Entrypoint and Command override the image's entrypoint and command. A nil value keeps the image's default.
	Entrypoint, Command []string
	// Env is added to the image's environment, as NAME=value.
	Env []string
	// Dir is the working directory inside the container, and User is the user that the container runs as. An empty
	// value keeps the image's default.
	Dir, User string
	// StopSignal is the name or number of the signal that [Container.RequestStop] sends. An empty value keeps the
	// image's STOPSIGNAL.
	StopSignal string
	// Ports is a map from a TCP port in the container to the port on this machine at which it is published. A
	// value of 0 asks for any free port. The ports stay the same when the container restarts. If a port is taken,
	// Start returns an error that wraps [ErrPortTaken].
	Ports map[int]int
	// Network is the network that the container joins. Nil means the engine's default network.
	Network *Network
	// ExtraHosts is a map from additional host names to their IP addresses.
	ExtraHosts map[string]string
	// Mounts is a map from a path in the container to a folder or file on this machine. Mounts do not work if the
	// engine runs on another machine.
	Mounts map[string]string
	// Files are written into the container before its first start. The keys are paths in the container.
	Files map[string]File

	// LogPath is the file to which the container's output is appended. Standard output is not logged if PipeStdout
	// is set. If LogPath is empty, the output is available only from [Container.Tail].
	//
	// MaxLogBytes is the most output that is logged for each start of the container. Longer output loses its
	// middle part. Zero means [proc.DefaultMaxLogBytes].
	LogPath     string
	MaxLogBytes int64
	// Secrets are replaced by *** in the log, in Tail, and in the lines that OnLine receives.
	Secrets []string
	// PipeStdin lets the caller write to the container's standard input. PipeStdout lets the caller read the
	// container's standard output.
	PipeStdin, PipeStdout bool
	// OnLine, if set, is called with each line of output as it arrives. The calls never run concurrently.
	OnLine func(line string)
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
		Name: e.uniqueName(s.Name), Image: image, Entrypoint: s.Entrypoint, Cmd: s.Command, Env: env, Labels: e.resourceLabels(),
		ConfigModifier: func(c *container.Config) {
			c.WorkingDir, c.User, c.StopSignal = s.Dir, s.User, s.StopSignal
			c.OpenStdin, c.StdinOnce, c.AttachStdin = s.PipeStdin, s.PipeStdin, s.PipeStdin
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
		for _, name := range slices.Sorted(maps.Keys(s.ExtraHosts)) {
			h.ExtraHosts = append(h.ExtraHosts, name+":"+s.ExtraHosts[name])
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
		all[port] = []network.PortBinding{{HostIP: e.bindAddr, HostPort: strconv.Itoa(hostPort)}}
	}
	return all
}
