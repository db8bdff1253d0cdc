package manifest

import (
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const maxPort = 65535

// hostPattern matches the name of a host or of a compose service.
var hostPattern = lazyregexp.New(`^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$`)

// maxHostLength is the length of the longest DNS name, in bytes.
const maxHostLength = 253

// containerKeysHint is the part of an error message that lists the manifest keys for choosing a role's container.
const containerKeysHint = "image for an existing image, dockerfile for one to build, compose for a service of a compose file"

// checkContainer validates a role's container keys, such as image and dockerfile. All of these keys are optional.
func checkContainer(t Target, role string, p Process, f *problemList) {
	c := p.Container
	forms := keysThatAreSet([]manifestKeyPresence{{"image", c.Image != ""}, {"dockerfile", c.Dockerfile != ""}, {"compose", c.Compose != ""}})
	if c.Port < 0 || c.Port > maxPort {
		f.add(role+".port", "%d is not a port; write 1 to %d", c.Port, maxPort)
	}
	if len(forms) == 0 {
		if t.Isolate && faults.Role(role).IsValid() {
			c.Port = 0 // an isolated role has a network of its own, as a container has
		}
		checkNoContainerKeys(role, c, f)
		return
	}
	if len(forms) > 1 {
		f.add(role, "%s are set; keep one of them: %s", strings.Join(forms, " and "), containerKeysHint)
	}
	if t.Go[role] != nil {
		f.add(yamlfile.JoinKey(role, forms[0]), "the role is a Go function, which runs in no container; leave it out")
	}
	if c.Image != strings.TrimSpace(c.Image) || hasSpaceOrControlChar(c.Image) {
		f.add(role+".image", "%q is not an image name; write it as for docker run: ghcr.io/me/shop:latest", c.Image)
	}
	switch {
	case c.Compose != "" && c.Service == "" && !f.hasProblem(role+".service"):
		f.add(role+".service", "the key is missing; write which service of %s plays the role", c.Compose)
	case c.Compose == "" && c.Service != "":
		f.add(role+".service", "a service needs a compose file; write compose too: {compose: docker-compose.yml, service: %s}", c.Service)
	}
	if c.Context != "" && c.Dockerfile == "" {
		f.add(role+".context", "a build context needs a Dockerfile; write dockerfile too, or leave the key out")
	}
	if p.Dir != "" && !strings.HasPrefix(p.Dir, "/") {
		f.add(role+".dir", "the role runs in a container: write an absolute path in the container, such as /app, or leave the key out for the image's default")
	}
	checkContainerHostNames(role+".hosts", c.Hosts, f)
}

func checkContainerHostNames(at string, hosts map[string]string, f *problemList) {
	servers := []string{HostPostgres, HostBroker}
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		key := yamlfile.JoinKey(at, name)
		if len(name) > maxHostLength || !hostPattern.MatchString(name) {
			f.add(key, "%q is not a host name", name)
		}
		if !slices.Contains(servers, hosts[name]) {
			f.add(key, "%q is not one of the harness's servers; %s", hosts[name], yamlfile.SuggestName(hosts[name], servers))
		}
	}
}

// checkNoContainerKeys records a problem for each container key, such as port, in a role that does not run in a
// container.
func checkNoContainerKeys(role string, c Container, f *problemList) {
	for _, key := range keysThatAreSet([]manifestKeyPresence{{"context", c.Context != ""}, {"service", c.Service != ""}, {"port", c.Port != 0}, {"hosts", len(c.Hosts) > 0}}) {
		hint := "leave it out"
		if key == "port" {
			hint = "leave it out, and have the process listen on {{.Port}}"
		}
		f.add(yamlfile.JoinKey(role, key), "this key needs a container, and the role has none; %s, or say which container: %s", hint, containerKeysHint)
	}
}

// checkDockerfilesExist checks that each role's Dockerfile and build context exist. If the manifest has build
// commands, the check is skipped, because those commands may create the files.
func checkDockerfilesExist(t Target, dir fs.FS, f *problemList) {
	if len(t.Build) > 0 {
		return
	}
	forEachProcess(t, func(role string, p Process) {
		c := p.Container
		key := role + ".dockerfile"
		if c.Dockerfile == "" || f.hasProblem(key) {
			return
		}
		if _, inside := t.BuildFolder(c); strings.HasPrefix(inside, "../") || inside == ".." {
			f.add(key, "%s is not in the folder %s, which is the build context; write a context that contains the Dockerfile", c.Dockerfile, c.Context)
			return
		}
		if info, err := fs.Stat(dir, c.Dockerfile); err != nil || info.IsDir() {
			f.add(key, "there is no file %s; paths start at the manifest's folder", c.Dockerfile)
			return
		}
		requireFolder(role+".context", c.Context, dir, f)
	})
}
