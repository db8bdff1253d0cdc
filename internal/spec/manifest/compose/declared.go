package compose

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Declared is a service as docker compose would run it. Unlike in a [Service], no address is rewritten.
type Declared struct {
	Name, Image         string
	IsBuilt             bool
	Build               Build
	Entrypoint, Command []string
	WorkingDir          string
	// Ports are the TCP ports in the container, sorted.
	Ports           []int
	PublishedByPort map[int]int
	EnvFiles        []string
	// Env lacks the variables of the files that could not be read.
	Env map[string]string
	// Mounts is a map from a path in the container to a path on this machine. Named volumes are not mounted, so their
	// data is reset for each trial, but survives a restart within a trial.
	Mounts map[string]string
	// InactiveProfiles are the service's profiles, unless COMPOSE_PROFILES has one of them.
	InactiveProfiles []string
	Deployment       Deployment
}

// Build says how an image is built.
type Build struct {
	Context, Dockerfile, Target string
	Args                        map[string]string
}

// Declared returns a service of the file.
func (c *File) Declared(name string) Declared {
	s := c.project.Services[name]
	d := Declared{Name: name, Image: s.Image, IsBuilt: s.Build != nil, Entrypoint: s.Entrypoint, Command: s.Command, WorkingDir: s.WorkingDir}
	if b := s.Build; d.IsBuilt {
		d.Build = Build{b.Context, yamlfile.ResolvePath(b.Context, cmp.Or(b.Dockerfile, "Dockerfile")), b.Target, b.Args.ToMapping()}
	}
	for _, file := range s.EnvFiles {
		d.EnvFiles = append(d.EnvFiles, file.Path)
	}
	if !s.HasProfile(strings.Split(strings.ReplaceAll(c.project.Environment[consts.ComposeProfiles], " ", ""), ",")) {
		d.InactiveProfiles = s.Profiles
	}
	d.Env, _ = c.Environment(name)
	d.Mounts, _ = c.mountsOf(s)
	d.Deployment = c.deploymentOf(name)
	d.Ports, d.PublishedByPort = tcpPortsOf(s)
	return d
}

func tcpPortsOf(s types.ServiceConfig) (ports []int, publishedByPort map[int]int) {
	publishedByPort = map[int]int{}
	for _, p := range s.Ports {
		if p.Protocol != "udp" {
			ports = append(ports, int(p.Target))
			publishedByPort[int(p.Target)], _ = strconv.Atoi(p.Published) // for a range, the engine chooses
		}
	}
	for _, text := range s.Expose {
		if port, err := strconv.Atoi(strings.TrimSuffix(text, "/tcp")); err == nil {
			ports = append(ports, port)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports), publishedByPort
}

func (c *File) mountsOf(s types.ServiceConfig) (mounts map[string]string, unsupportedKeys []string) {
	mounts = map[string]string{}
	add := func(key, folder, target, source string) {
		if !path.IsAbs(target) {
			target = folder + target
		}
		if source != "" {
			mounts[target] = source
		} else if !slices.Contains(unsupportedKeys, key) {
			unsupportedKeys = append(unsupportedKeys, key)
		}
	}
	for _, v := range s.Volumes {
		switch v.Type {
		case types.VolumeTypeVolume, types.VolumeTypeTmpfs:
		case types.VolumeTypeBind:
			add("volumes", "", v.Target, v.Source)
		default:
			add("volumes", "", v.Target, "")
		}
	}
	for _, secret := range s.Secrets {
		add("secrets", "/run/secrets/", cmp.Or(secret.Target, secret.Source), c.project.Secrets[secret.Source].File)
	}
	for _, config := range s.Configs {
		add("configs", "/", cmp.Or(config.Target, config.Source), c.project.Configs[config.Source].File)
	}
	return mounts, unsupportedKeys
}
