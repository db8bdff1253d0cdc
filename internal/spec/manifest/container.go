package manifest

import (
	"cmp"
	"path/filepath"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Container describes the container that a role runs in. One of Image, Dockerfile and Compose is set. The zero
// Container means that the role is a process on this machine.
type Container struct {
	// Image is the name of an existing image.
	Image string `yaml:"image,omitempty"`
	// Dockerfile is the path of the Dockerfile that builds the image. Context is the build context, by default the
	// Dockerfile's folder. Both paths are relative to the manifest.
	Dockerfile string `yaml:"dockerfile,omitempty"`
	Context    string `yaml:"context,omitempty"`
	// Compose is the path of a compose file, relative to the manifest. Service is the service in that file that
	// runs as the role. [Load] copies the service's settings into the other fields, and then clears Compose and
	// Service.
	Compose string `yaml:"compose,omitempty"`
	Service string `yaml:"service,omitempty"`
	// Port is the port that the role listens on in its container, or in its own network if the manifest has
	// isolate. For the default in a container, see [Container.Listens].
	Port int `yaml:"port,omitempty"`
	// Hosts is a map from each host name that the program uses to a server: "postgres" or "broker".
	Hosts map[string]string `yaml:"hosts,omitempty"`

	// The fields below have no manifest keys. Their values come from a compose file.

	// Entrypoint replaces the image's entrypoint. A nil Entrypoint keeps the image's own.
	Entrypoint []string `yaml:"-"`
	// User is the user that runs the program. Empty means the image's user.
	User string `yaml:"-"`
	// StopSignal is the signal that asks the container to shut down. Empty means the image's STOPSIGNAL.
	StopSignal string `yaml:"-"`
	// Arguments are the build arguments.
	Arguments map[string]string `yaml:"-"`
	// Stage is the stage of the Dockerfile to build. Empty means the last one.
	Stage string `yaml:"-"`
	// Aliases holds further host names in the same form as Hosts. Unlike a name in Hosts, an alias is skipped if
	// its port is already in use.
	Aliases map[string]string `yaml:"-"`
	// Mounts is a map from a path in the container to a path on this machine.
	Mounts map[string]string `yaml:"-"`

	deployment compose.Deployment
}

// These constants are the valid values in [Container.Hosts].
const (
	HostPostgres = compose.HostPostgres
	HostBroker   = compose.HostBroker
)

// containerFilesDir is the folder inside a container that holds the files from [Process.Files].
const containerFilesDir = "/outboxtest"

// defaultContainerPort is the port that a role in a container listens on if the manifest names no port. A fixed
// port causes no conflicts, because each container has its own network.
const defaultContainerPort = 8080

// InContainer reports whether the role runs in a container.
func (c Container) InContainer() bool {
	return c.Image != "" || c.Dockerfile != "" || c.Compose != ""
}

// Listens returns the port that the role listens on in its container. The default is 8080.
func (c Container) Listens() string { return strconv.Itoa(cmp.Or(c.Port, defaultContainerPort)) }

// FilesInside returns the folder in the container that holds the role's [Process.Files].
func (c Container) FilesInside() string { return containerFilesDir }

// BuildFolder returns the build context of a container's image, and the Dockerfile's path. That path is relative
// to the build context and uses forward slashes. If the Dockerfile is outside the context, the path starts with
// "..".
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
