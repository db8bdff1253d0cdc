package machine

import (
	"os"
	"strings"
)

// Names returns the names of this machine and of its user, with which a process may sign its work.
func Names() []string {
	host, _ := os.Hostname() // if it fails, the service does not know the name either
	host, _, _ = strings.Cut(host, ".")
	return []string{host, os.Getenv("USER")}
}
