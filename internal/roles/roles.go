// Package roles supports the child processes in which the harness's own binary runs as a role. It has the names
// that tell such a process which role it is. It also implements the two built-in roles: the app that runs a
// manifest's SQL, and the deduplicating consumer.
package roles

import (
	"encoding/json"
	"fmt"
	"os"
)

// Variable is the environment variable that tells the harness's binary which role to run.
const Variable = "OUTBOXTEST_ROLE"

// SkipProcessList is an environment entry that stops gopsutil from listing all processes of the machine before
// main begins. testcontainers-go triggers that, and only the harness itself needs that library. The listing took
// more than half of a role's start.
const (
	SkipProcessList   = processesVariable + "=" + os.DevNull
	processesVariable = "HOST_PROC"
)

// RestoreProcessList undoes [SkipProcessList], so that the role's own code is not affected.
func RestoreProcessList() {
	if os.Getenv(processesVariable) == os.DevNull {
		_ = os.Unsetenv(processesVariable)
	}
}

// SettingsVariable holds a role's settings, as JSON.
const SettingsVariable = "OUTBOXTEST_SETTINGS"

// The names of the built-in roles.
const (
	Guard    = "harness/guard"
	SQLApp   = "harness/sql-app"
	Consumer = "harness/consumer"
)

// TargetRole returns the name of a target's role that is a Go function.
func TargetRole(target, role string) string { return "target/" + target + "/" + role }

// readSettings reads the role's settings from the environment.
func readSettings[T any]() (T, error) {
	var s T
	if err := json.Unmarshal([]byte(os.Getenv(SettingsVariable)), &s); err != nil {
		return s, fmt.Errorf("read %s: %w", SettingsVariable, err)
	}
	return s, nil
}
