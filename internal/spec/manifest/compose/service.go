package compose

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Service is a compose service in the form that a manifest uses. The values of Command and Env are templates, and Image is empty if
// the image is built.
type Service struct {
	Declared
	User, StopSignal string
	// ServerByHostName is a map from the host name of each server in the compose file to the server's kind:
	// [HostPostgres] or [HostBroker].
	ServerByHostName map[string]string
	// UnsupportedKeys lists the keys that the harness does not know, or whose values it cannot use.
	UnsupportedKeys []string
}

// Service returns a service of the file. The dialect and brokerKind decide which servers in the file are replaced with the harness's.
func (c *File) Service(name string, dialect databases.Dialect, brokerKind string) (Service, error) {
	s := c.project.Services[name]
	out := Service{Declared: c.Declared(name), User: s.User, StopSignal: s.StopSignal, ServerByHostName: map[string]string{}}
	if out.Command = nil; out.IsBuilt {
		out.Image = ""
	}
	for _, word := range s.Command {
		out.Command = append(out.Command, Escape(word))
	}
	env, err := c.Environment(name)
	servers := withVariablePrefixes(findServers(c, dialect, brokerKind), env)
	for name, value := range env {
		out.Env[name] = rewriteVariableToHarnessServer(name, value, servers)
	}
	for _, server := range servers {
		for _, host := range server.hostNames {
			out.ServerByHostName[host] = server.kind
		}
	}
	keys, _ := c.keysByService[name].(map[string]any)
	delete(keys, "name") // the loader has added it
	buildKeys, _ := keys["build"].(map[string]any)
	_, mountKeys := c.mountsOf(s)
	// The keys of a build after target do not change the image's content.
	knownBuildKeys := []string{"context", "dockerfile", "args", "target", "tags", "cache_from", "cache_to", "labels", "no_cache", "pull", "platforms"}
	out.UnsupportedKeys = slices.Concat(unknownKeys("", keys, append(supportedServiceKeys(), ignoredServiceKeys()...)), unknownKeys("build.", buildKeys, knownBuildKeys), mountKeys)
	return out, err
}

// supportedServiceKeys returns the keys of a service that the harness applies.
func supportedServiceKeys() []string {
	return []string{
		"build", "command", "configs", "entrypoint", "env_file", "environment", "expose",
		"image", "ports", "secrets", "stop_signal", "user", "volumes", "working_dir",
	}
}

// ignoredServiceKeys returns the keys of a service that the harness ignores. Each of these keys either controls something
// that the harness manages itself, such as restarts, or has no effect on a trial.
func ignoredServiceKeys() []string {
	return []string{
		"annotations", "attach", "cap_drop", "container_name", "cpu_count", "cpu_percent", "cpu_period", "cpu_quota",
		"cpu_shares", "cpus", "cpuset", "depends_on", "deploy", "develop", "domainname", "healthcheck", "hostname", "init",
		"label_file", "labels", "links", "logging", "mem_limit", "mem_reservation", "mem_swappiness", "memswap_limit",
		"networks", "oom_kill_disable", "oom_score_adj", "pids_limit", "platform", "profiles", "pull_policy", "read_only",
		"restart", "scale", "security_opt", "shm_size", "stdin_open", "stop_grace_period", "tmpfs", "tty", "ulimits",
	}
}

// unknownKeys returns the keys that are neither supported nor ignored. The harness reports these keys, so that it
// never silently skips a new feature of compose files.
func unknownKeys(prefix string, mapping map[string]any, known []string) (unknown []string) {
	for _, key := range slices.Sorted(maps.Keys(mapping)) {
		if isExtension := strings.HasPrefix(key, "x-") || strings.HasPrefix(key, "#"); !isExtension && !slices.Contains(known, key) {
			unknown = append(unknown, prefix+key)
		}
	}
	return unknown
}

// Escape returns a template that expands to exactly the given text.
func Escape(text string) string { return strings.ReplaceAll(text, "{{", `{{"{{"}}`) }
