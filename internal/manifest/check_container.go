package manifest

import (
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

const mostPort = 65535

// goodHost is a name as containers look them up: that of a service, or of a host.
var goodHost = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$`)

// mostHost is the longest name of DNS, in bytes.
const mostHost = 253

// containerForms are the keys that say what container a role runs in.
const containerForms = "image for an image that is there, dockerfile for one to build, compose for a service of a compose file"

// checkContainer checks what a role says of its container, which may be nothing.
func checkContainer(t Target, role string, p Process, f *findings) {
	c := p.Container
	forms := chosen([]choice{{"image", c.Image != ""}, {"dockerfile", c.Dockerfile != ""}, {"compose", c.Compose != ""}})
	if len(forms) == 0 {
		checkNoContainer(role, c, f)
		return
	}
	if len(forms) > 1 {
		f.add(role, "%s are set; keep one of them: %s", strings.Join(forms, " and "), containerForms)
	}
	if t.Go[role] != nil {
		f.add(yamlfile.JoinKey(role, forms[0]), "the role is a Go function, which runs in no container; leave it out")
	}
	if c.Image != strings.TrimSpace(c.Image) || blankWithin(c.Image) {
		f.add(role+".image", "%q is the name of no image; write one as docker run takes it: ghcr.io/me/shop:latest", c.Image)
	}
	switch {
	case c.Compose != "" && c.Service == "" && !f.spoiled(role+".service"):
		f.add(role+".service", "it is missing; write which service of %s plays the role", c.Compose)
	case c.Compose == "" && c.Service != "":
		f.add(role+".service", "it is one of a compose file, and there is none; write compose too: {compose: docker-compose.yml, service: %s}", c.Service)
	}
	if c.Context != "" && c.Dockerfile == "" {
		f.add(role+".context", "it is what a build sees, and there is none; write dockerfile too, or leave it out")
	}
	if p.Dir != "" && !strings.HasPrefix(p.Dir, "/") {
		f.add(role+".dir", "the role runs in a container: write the whole path there, such as /app, or leave it out for the image's own")
	}
	if c.Port < 0 || c.Port > mostPort {
		f.add(role+".port", "%d is no port; write 1 to %d", c.Port, mostPort)
	}
	checkHosts(role+".hosts", c.Hosts, f)
}

func checkHosts(at string, hosts map[string]string, f *findings) {
	servers := []string{HostPostgres, HostBroker}
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		key := yamlfile.JoinKey(at, name)
		if len(name) > mostHost || !goodHost.MatchString(name) {
			f.add(key, "%q is no host's name", name)
		}
		if !slices.Contains(servers, hosts[name]) {
			f.add(key, "%q is none of the harness's servers; %s", hosts[name], yamlfile.Suggest(hosts[name], servers))
		}
	}
}

// checkNoContainer refuses what only a container has.
func checkNoContainer(role string, c Container, f *findings) {
	for _, key := range chosen([]choice{{"context", c.Context != ""}, {"service", c.Service != ""}, {"port", c.Port != 0}, {"hosts", len(c.Hosts) > 0}}) {
		mend := "leave it out"
		if key == "port" {
			mend = "leave it out, and have the process listen on {{.Port}}"
		}
		f.add(yamlfile.JoinKey(role, key), "it is of a role in a container, and this one runs in none; %s, or say which container: %s", mend, containerForms)
	}
}

// dockerfiles looks for what images are built from, where no build command may make it.
func dockerfiles(t Target, dir fs.FS, f *findings) {
	if len(t.Build) > 0 {
		return
	}
	eachRole(t, func(role string, p Process) {
		c := p.Container
		key := role + ".dockerfile"
		if c.Dockerfile == "" || f.spoiled(key) {
			return
		}
		if _, inside := t.BuildFolder(c); strings.HasPrefix(inside, "../") || inside == ".." {
			f.add(key, "%s is not in the folder %s, which is all that the build sees; write a context that holds both", c.Dockerfile, c.Context)
			return
		}
		if info, err := fs.Stat(dir, c.Dockerfile); err != nil || info.IsDir() {
			f.add(key, "there is no file %s; paths start at the manifest's folder", c.Dockerfile)
			return
		}
		demandFolder(role+".context", c.Context, dir, f)
	})
}
