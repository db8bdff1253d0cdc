// Package roles contains code for child processes that run the harness's own binary as an app, a relay or a
// consumer. The package defines the environment variables that tell a child process which role to run. The package
// also implements two built-in roles: an app that runs a manifest's SQL, and a consumer that skips duplicates.
package roles

import (
	"encoding/json"
	"fmt"
	"os"
)

// RoleEnvVar is the environment variable that tells the harness's binary which role to run.
const RoleEnvVar = "OUTBOXTEST_ROLE"

// SkipProcessListEnv is an environment entry that makes a role's process start faster. Without this entry,
// testcontainers-go makes gopsutil list all processes of the machine before main begins. That listing took more
// than half of a role's startup time, although no role uses testcontainers-go.
const (
	SkipProcessListEnv = hostProcEnvVar + "=" + os.DevNull
	hostProcEnvVar     = "HOST_PROC"
)

// UnsetSkipProcessListEnv removes [SkipProcessListEnv] from the environment, so that the entry does not affect the
// role's own code.
func UnsetSkipProcessListEnv() {
	if os.Getenv(hostProcEnvVar) == os.DevNull {
		_ = os.Unsetenv(hostProcEnvVar)
	}
}

// SettingsEnvVar is the environment variable that holds a role's settings as JSON.
const SettingsEnvVar = "OUTBOXTEST_SETTINGS"

// These are the values of [RoleEnvVar] that select the harness's own roles.
const (
	Guard    = "harness/guard"
	SQLApp   = "harness/sql-app"
	Consumer = "harness/consumer"
)

// RoleEnvValue returns the value of [RoleEnvVar] that selects a target's role, for a role that is written as a Go
// function.
func RoleEnvValue(target, role string) string { return "target/" + target + "/" + role }

// readSettings reads the role's settings from the environment.
func readSettings[T any]() (T, error) {
	var s T
	if err := json.Unmarshal([]byte(os.Getenv(SettingsEnvVar)), &s); err != nil {
		return s, fmt.Errorf("read %s: %w", SettingsEnvVar, err)
	}
	return s, nil
}
