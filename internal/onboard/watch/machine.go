package watch

import (
	"os"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
)

// machineNames returns the names with which a process may sign its work.
func machineNames() footprint.MachineNames {
	host, _ := os.Hostname() // if it fails, the service does not know the name either
	host, _, _ = strings.Cut(host, ".")
	return footprint.MachineNames{host, os.Getenv("USER")}
}
