package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ComposeKeys are the keys of a service that the harness does as the compose file
// says.
func ComposeKeys() []string {
	return []string{
		"build", "command", "configs", "entrypoint", "env_file", "environment", "expose",
		"image", "ports", "secrets", "user", "volumes", "working_dir",
	}
}

// ComposeKeysLeft are the keys of a service that are left out: what they ask for is the
// harness's part, or changes nothing that a trial looks at.
func ComposeKeysLeft() []string {
	return []string{
		"annotations", "attach", "cap_drop", "container_name", "cpu_count", "cpu_percent", "cpu_period", "cpu_quota",
		"cpu_shares", "cpus", "cpuset", "depends_on", "deploy", "develop", "domainname", "healthcheck", "hostname", "init",
		"label_file", "labels", "links", "logging", "mem_limit", "mem_reservation", "mem_swappiness", "memswap_limit",
		"networks", "oom_kill_disable", "oom_score_adj", "pids_limit", "platform", "profiles", "pull_policy", "read_only",
		"restart", "scale", "security_opt", "shm_size", "stdin_open", "stop_grace_period", "stop_signal", "tmpfs", "tty",
		"ulimits",
	}
}

// notUnderstood are the keys that are in neither list, so that what is new in compose
// files is told and not passed over.
func (s *service) notUnderstood() []string {
	var unknown []string
	for key := range s.keys {
		if !strings.HasPrefix(key, "x-") && !slices.Contains(ComposeKeys(), key) && !slices.Contains(ComposeKeysLeft(), key) {
			unknown = append(unknown, key)
		}
	}
	slices.Sort(unknown)
	return unknown
}

// ports are the TCP ports on which the service says that it listens, each once.
func (s *service) ports() []int {
	var list []int
	for _, key := range []string{"ports", "expose"} {
		for _, entry := range s.list(key) {
			text := fmt.Sprint(entry)
			if m, ok := entry.(map[string]any); ok {
				text = fmt.Sprint(m["target"])
				if protocol := m["protocol"]; protocol != nil {
					text += "/" + fmt.Sprint(protocol)
				}
			}
			text = text[strings.LastIndexByte(text, ':')+1:] // before it is where it is published
			if n, err := strconv.Atoi(strings.TrimSuffix(text, "/tcp")); err == nil {
				list = append(list, n) // a range names no one port, and udp none of ours
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// mounts are the files and folders of this machine that the service sees, by their paths
// in the container. A named volume is left to the container: what its image has there is
// new for each trial, and stays over restarts.
func (s *service) mounts() map[string]string {
	mounts := map[string]string{}
	for _, entry := range s.list("volumes") {
		source, target := "", ""
		if m, ok := entry.(map[string]any); ok {
			switch m["type"] {
			case "bind":
				source, target = fmt.Sprint(m["source"]), fmt.Sprint(m["target"])
			case "volume", "tmpfs":
			default:
				s.refuse("volumes")
			}
		} else if parts := strings.Split(fmt.Sprint(entry), ":"); len(parts) > 1 {
			source, target = parts[0], parts[1]
		}
		if strings.HasPrefix(source, ".") || strings.HasPrefix(source, "/") || strings.HasPrefix(source, "~") {
			mounts[target] = s.file.at(source)
		}
	}
	for key, folder := range map[string]string{"secrets": "/run/secrets/", "configs": "/"} {
		for _, entry := range s.list(key) {
			name, target := fmt.Sprint(entry), ""
			if m, ok := entry.(map[string]any); ok {
				name = fmt.Sprint(m["source"])
				target, _ = m["target"].(string)
			}
			object, _ := s.file.sections[key][name].(map[string]any)
			file, isFile := object["file"].(string)
			if !isFile {
				s.refuse(key)
				continue
			}
			target = cmp.Or(target, name)
			if !strings.HasPrefix(target, "/") {
				target = folder + target
			}
			mounts[target] = s.file.at(file)
		}
	}
	return mounts
}

// literal are words that mean themselves where templates are allowed.
func literal(words []string) []string {
	var list []string
	for _, word := range words {
		list = append(list, Escape(word))
	}
	return list
}
