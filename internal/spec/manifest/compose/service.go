package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Service holds the settings of a compose service, converted to the form that a manifest uses. The values of
// Command and Env are templates.
type Service struct {
	// Image is empty if the image is built from Dockerfile.
	Image               string
	Context, Dockerfile string
	BuildTarget         string
	BuildArgs           map[string]string
	Entrypoint, Command []string
	User, WorkingDir    string
	StopSignal          string
	Env                 map[string]string
	// ServerByHostName is a map from the host name of each server in the compose file to the server's kind:
	// [HostPostgres] or [HostBroker].
	ServerByHostName map[string]string
	// Mounts is a map from a path in the container to a path on this machine.
	Mounts map[string]string
	Ports  []int
	// UnsupportedKeys lists the keys that the harness does not know, or whose values it cannot use.
	UnsupportedKeys []string
}

// Service returns the service with the given name, and whether it exists. The dialect and brokerKind decide which
// servers in the file are replaced with the harness's. The keys listed in overridden are not read, because
// the manifest sets their values.
func (c *File) Service(name string, dialect databases.Dialect, brokerKind string, overridden ...string) (Service, bool) {
	s, ok := c.serviceMapping(name)
	s.valueByKey = maps.Clone(s.valueByKey)
	for _, key := range overridden {
		delete(s.valueByKey, key)
	}
	out := Service{Image: s.stringValue("image"), StopSignal: s.stringValue("stop_signal"), Env: map[string]string{}, ServerByHostName: map[string]string{}}
	if s.hasKey("build") {
		s.readBuildSection(&out)
	}
	for _, word := range s.commandWords("command") {
		out.Command = append(out.Command, Escape(word))
	}
	out.Entrypoint, out.User, out.WorkingDir = s.commandWords("entrypoint"), s.stringValue("user"), s.stringValue("working_dir")
	env := s.environment()
	servers := withVariablePrefixes(findServers(c, dialect, brokerKind), env)
	for name, value := range env {
		out.Env[name] = rewriteVariableToHarnessServer(name, value, servers)
	}
	for _, server := range servers {
		for _, host := range server.hostNames {
			out.ServerByHostName[host] = server.kind
		}
	}
	out.Mounts, out.Ports = s.bindMounts(), s.tcpPorts()
	out.UnsupportedKeys = append(s.unknownKeys(), s.invalidKeys...)
	return out, ok
}

// readBuildSection reads a service's "build" key. If the key is present, the image is built, even if the service also has
// an "image" key.
func (s *yamlMapping) readBuildSection(into *Service) {
	build := &yamlMapping{file: s.file, valueByKey: map[string]any{"context": s.valueByKey["build"]}}
	if keys, ok := s.valueByKey["build"].(map[string]any); ok {
		build.valueByKey = keys
	}
	into.Image, into.Context = "", s.file.resolvePath(build.stringValue("context"))
	into.Dockerfile = yamlfile.ResolvePath(into.Context, cmp.Or(build.stringValue("dockerfile"), "Dockerfile"))
	into.BuildArgs, into.BuildTarget = build.variableMap("args"), build.stringValue("target")
	for key := range build.valueByKey {
		// Only context, dockerfile, args and target are used. The other keys in this list are ignored, because they do not
		// change the image's content.
		if !slices.Contains([]string{"context", "dockerfile", "args", "target", "tags", "cache_from", "cache_to", "labels", "no_cache", "pull", "platforms"}, key) {
			build.markInvalid(key)
		}
	}
	for _, key := range slices.Sorted(slices.Values(build.invalidKeys)) {
		s.markInvalid("build." + key)
	}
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
func (s *yamlMapping) unknownKeys() []string {
	var unknown []string
	for key := range s.valueByKey {
		if !strings.HasPrefix(key, "x-") && !slices.Contains(supportedServiceKeys(), key) && !slices.Contains(ignoredServiceKeys(), key) {
			unknown = append(unknown, key)
		}
	}
	slices.Sort(unknown)
	return unknown
}

// tcpPorts returns the TCP ports that the service declares, each once.
func (s *yamlMapping) tcpPorts() []int {
	var list []int
	for _, key := range []string{"ports", "expose"} {
		for _, entry := range s.listValue(key) {
			text := fmt.Sprint(entry)
			if m, ok := entry.(map[string]any); ok {
				text = fmt.Sprint(m["target"])
				if protocol := m["protocol"]; protocol != nil {
					text += "/" + fmt.Sprint(protocol)
				}
			}
			text = text[strings.LastIndexByte(text, ':')+1:] // the part before the colon is the address on the host
			if n, err := strconv.Atoi(strings.TrimSuffix(text, "/tcp")); err == nil {
				list = append(list, n) // port ranges and UDP ports are skipped
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// bindMounts returns a map from paths in the container to files and folders on this machine. Named volumes are not
// mounted, so their data stays inside the container. That data is reset for each trial, but survives a restart of
// the container within a trial.
func (s *yamlMapping) bindMounts() map[string]string {
	mounts := map[string]string{}
	for _, entry := range s.listValue("volumes") {
		source, target := "", ""
		if m, ok := entry.(map[string]any); ok {
			switch m["type"] {
			case "bind":
				source, target = fmt.Sprint(m["source"]), fmt.Sprint(m["target"])
			case "volume", "tmpfs":
			default:
				s.markInvalid("volumes")
			}
		} else if parts := strings.Split(fmt.Sprint(entry), ":"); len(parts) > 1 {
			source, target = parts[0], parts[1]
		}
		if strings.HasPrefix(source, ".") || strings.HasPrefix(source, "/") || strings.HasPrefix(source, "~") {
			mounts[target] = s.file.resolvePath(source)
		}
	}
	for key, folder := range map[string]string{"secrets": "/run/secrets/", "configs": "/"} {
		for _, entry := range s.listValue(key) {
			name, target := fmt.Sprint(entry), ""
			if m, ok := entry.(map[string]any); ok {
				name = fmt.Sprint(m["source"])
				target, _ = m["target"].(string)
			}
			object, _ := s.file.entriesBySection[key][name].(map[string]any)
			file, isFile := object["file"].(string)
			if !isFile {
				s.markInvalid(key)
				continue
			}
			target = cmp.Or(target, name)
			if !strings.HasPrefix(target, "/") {
				target = folder + target
			}
			mounts[target] = s.file.resolvePath(file)
		}
	}
	return mounts
}

// Escape returns a template that expands to exactly the given text.
func Escape(text string) string { return strings.ReplaceAll(text, "{{", `{{"{{"}}`) }
