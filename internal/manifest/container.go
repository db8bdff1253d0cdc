package manifest

import (
	"cmp"
	"path/filepath"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// Container says what container a role runs in; the zero Container: in none, it is
// a process of this machine. One of Image, Dockerfile and Compose is set.
type Container struct {
	// Image is what the container is made from.
	Image string `yaml:"image,omitempty"`
	// Dockerfile is what the image is built from, Context the folder that the build
	// sees: the Dockerfile's own if it is empty. Both are relative to the manifest.
	Dockerfile string `yaml:"dockerfile,omitempty"`
	Context    string `yaml:"context,omitempty"`
	// Compose is a compose file, relative to the manifest, and Service the service in
	// it that plays the role. [Load] writes what that says into the other fields, and
	// leaves these two empty.
	Compose string `yaml:"compose,omitempty"`
	Service string `yaml:"service,omitempty"`
	// Port is where the role listens in its container; 0: the default, see
	// [Container.Listens].
	Port int `yaml:"port,omitempty"`
	// Hosts are names by which the program in the container knows a server: postgres
	// or broker.
	Hosts map[string]string `yaml:"hosts,omitempty"`

	// What only a compose file says.

	// Entrypoint stands in place of the image's; nil keeps that.
	Entrypoint []string `yaml:"-"`
	// User is who runs it; empty is the image's.
	User string `yaml:"-"`
	// Arguments are those of the build.
	Arguments map[string]string `yaml:"-"`
	// Aliases are like Hosts, for as far as they can be had: something else may listen
	// on the port.
	Aliases map[string]string `yaml:"-"`
	// Mounts are paths of this machine by their paths in the container.
	Mounts map[string]string `yaml:"-"`
}

// The servers that [Container.Hosts] can name.
const (
	HostPostgres = compose.HostPostgres
	HostBroker   = compose.HostBroker
)

// filesInside is the folder of an instance's files in a container.
const filesInside = "/outboxtest"

// defaultPort is where a container listens whose manifest does not say it: it has all
// ports to itself.
const defaultPort = 8080

// InContainer reports whether the role runs in a container.
func (c Container) InContainer() bool {
	return c.Image != "" || c.Dockerfile != "" || c.Compose != ""
}

// Listens is the port on which the role listens in its container, as a text: 8080 if
// the manifest names none.
func (c Container) Listens() string { return strconv.Itoa(cmp.Or(c.Port, defaultPort)) }

// FilesInside is where a container has the files of the manifest's files.
func (c Container) FilesInside() string { return filesInside }

// BuildFolder is the folder that the build of a container's image sees, and the path of
// the Dockerfile in it, with slashes. Outside of the folder the path begins with "..".
func (t Target) BuildFolder(c Container) (dir, dockerfile string) {
	at := yamlfile.ResolvePath(t.Dir, c.Dockerfile)
	dir = filepath.Dir(at)
	if c.Context != "" {
		dir = yamlfile.ResolvePath(t.Dir, c.Context)
	}
	inside, err := filepath.Rel(dir, at)
	if err != nil {
		inside = ".." // one of them counts from another root
	}
	return dir, filepath.ToSlash(inside)
}
