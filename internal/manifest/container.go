package manifest

import (
	"cmp"
	"path/filepath"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// Container describes the container that a role runs in. One of Image, Dockerfile and Compose is set. The zero
// Container means that the role is a process on this machine.
type Container struct {
	// Image is the name of an existing image.
	Image string `yaml:"image,omitempty"`
	// Dockerfile builds the image. Context is the build context, by default the Dockerfile's folder. Both are
	// relative to the manifest.
	Dockerfile string `yaml:"dockerfile,omitempty"`
	Context    string `yaml:"context,omitempty"`
	// Compose is a compose file, relative to the manifest. Service is the service in that file that plays the
	// role. [Load] copies the service's settings into the other fields, and clears these two.
	Compose string `yaml:"compose,omitempty"`
	Service string `yaml:"service,omitempty"`
	// Port is the port that the role listens on in its container. For the default, see [Container.Listens].
	Port int `yaml:"port,omitempty"`
	// Hosts maps each host name that the program uses to a server: postgres or broker.
	Hosts map[string]string `yaml:"hosts,omitempty"`

	// Only a compose file sets the fields below.

	// Entrypoint replaces the image's entrypoint, unless it is nil.
	Entrypoint []string `yaml:"-"`
	// User is the user that runs the program. Empty means the image's user.
	User string `yaml:"-"`
	// Arguments are the build arguments.
	Arguments map[string]string `yaml:"-"`
	// Aliases are like Hosts, but optional: the harness skips an alias whose port is already in use.
	Aliases map[string]string `yaml:"-"`
	// Mounts maps paths in the container to paths on this machine.
	Mounts map[string]string `yaml:"-"`
}

// The servers that [Container.Hosts] can name.
const (
	HostPostgres = compose.HostPostgres
	HostBroker   = compose.HostBroker
)

// containerFilesDir is where a container sees the files of its instance.
const containerFilesDir = "/outboxtest"

// defaultPort is the port of a container whose manifest names none. A fixed port is safe, because each container
// has its own network.
const defaultPort = 8080

// InContainer reports whether the role runs in a container.
func (c Container) InContainer() bool {
	return c.Image != "" || c.Dockerfile != "" || c.Compose != ""
}

// Listens returns the port that the role listens on in its container. The default is 8080.
func (c Container) Listens() string { return strconv.Itoa(cmp.Or(c.Port, defaultPort)) }

// FilesInside returns the folder in the container that holds the role's [Process.Files].
func (c Container) FilesInside() string { return containerFilesDir }

// BuildFolder returns the build context of a container's image, and the path of the Dockerfile relative to that
// context, with slashes. If the Dockerfile is outside the context, the path starts with "..".
func (t Target) BuildFolder(c Container) (dir, dockerfile string) {
	at := yamlfile.ResolvePath(t.Dir, c.Dockerfile)
	dir = filepath.Dir(at)
	if c.Context != "" {
		dir = yamlfile.ResolvePath(t.Dir, c.Context)
	}
	inside, err := filepath.Rel(dir, at)
	if err != nil {
		inside = ".." // the two paths have different roots
	}
	return dir, filepath.ToSlash(inside)
}
