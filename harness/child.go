package harness

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/goclock/follow"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
	"github.com/outboxtest/outboxtest/targets"
)

// Child runs one role of a target, such as the relay, if the harness has started this process for that role. The
// process then exits. In any other process, Child returns immediately.
//
// A program that opens a [Session] must call Child first in main, because the harness starts the same program
// again for each role. Pass the targets whose roles are Go functions.
func Child(list ...targets.Target) {
	role := os.Getenv(roles.RoleEnvVar)
	if role == "" {
		return
	}
	if strings.HasPrefix(role, "target/") {
		follow.Start()
	}
	if err := session.RunRole(context.Background(), role, list); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", role, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Main is the TestMain of a package that uses [Test]. If the harness has started the test binary to run a role,
// Main runs that role. Otherwise Main runs the tests.
func Main(m *testing.M, list ...targets.Target) {
	Child(list...)
	os.Setenv(mainCalledEnvVar, "1")
	os.Exit(m.Run())
}

// mainCalledEnvVar is the environment variable that tells [Test] that [Main] was called. Without Main, every start
// of a role would run the tests again.
const mainCalledEnvVar = "OUTBOXTEST_MAIN"
