package compose

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// Deployment is how a service stands to the others of its file.
type Deployment struct {
	// HostNames are the names under which the others reach it, sorted.
	HostNames []string
	DependsOn []string
	// VolumeByTarget is a map from a path in the container to the name of a volume, which is empty for an anonymous one.
	VolumeByTarget map[string]string
	// MustBeHealthy and MustComplete mean that another service waits for that. A job such as create-buckets must complete too.
	MustBeHealthy, MustComplete bool
	// HealthCheck begins with CMD, CMD-SHELL or NONE. If it is empty, the image's own holds.
	HealthCheck []string
}

var setupJobPattern = lazyregexp.New(`(?i)(^|[_-])(init|setup)($|[_-])|create.?buckets?`)

func (c *File) deploymentOf(name string) Deployment {
	s := c.project.Services[name]
	d := Deployment{HostNames: hostNamesOf(name, s), DependsOn: slices.Sorted(maps.Keys(s.DependsOn)), VolumeByTarget: map[string]string{}}
	for _, v := range s.Volumes {
		if v.Type == types.VolumeTypeVolume {
			d.VolumeByTarget[v.Target] = v.Source
		}
	}
	for _, other := range c.project.Services {
		d.MustBeHealthy = d.MustBeHealthy || other.DependsOn[name].Condition == types.ServiceConditionHealthy
		d.MustComplete = d.MustComplete || other.DependsOn[name].Condition == types.ServiceConditionCompletedSuccessfully
	}
	// Such a job often runs beside the services that need its result.
	isSetupJob := len(s.Ports)+len(s.Expose) == 0 && len(s.DependsOn) > 0 && setupJobPattern.MatchString(name)
	d.MustComplete = d.MustComplete || isSetupJob
	if check := s.HealthCheck; check != nil && check.Disable {
		d.HealthCheck = []string{"NONE"}
	} else if check != nil {
		d.HealthCheck = check.Test
	}
	return d
}

func hostNamesOf(name string, s types.ServiceConfig) []string {
	names := []string{name, cmp.Or(s.ContainerName, name), cmp.Or(s.Hostname, name)}
	for _, network := range s.Networks {
		if network != nil {
			names = append(names, network.Aliases...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// IsolatedService is [File.Service] for a process with a network of its own. Its addresses and logins stay as they are, because they lead
// to the trial's servers there.
func (c *File) IsolatedService(name, brokerKind string) (Service, error) {
	if !brokers.Of(brokerKind).Hints.NeedsTemplates {
		brokerKind = string(brokers.None)
	}
	s, err := c.Service(name, "", brokerKind)
	// Several services may run an image that only one of them builds.
	for _, otherName := range c.ServiceNames() {
		if other := c.project.Services[otherName]; other.Build != nil && other.Image == s.Image && !s.IsBuilt {
			s.Image, s.IsBuilt, s.Build = "", true, c.Declared(otherName).Build
		}
	}
	// Every name leads to the harness, and the process has no rights on this machine that a key could add to.
	harmlessKeys := strings.Fields("cap_add dns dns_opt dns_search extra_hosts network_mode sysctls")
	s.UnsupportedKeys = slices.DeleteFunc(s.UnsupportedKeys, func(key string) bool { return slices.Contains(harmlessKeys, key) })
	return s, err
}
