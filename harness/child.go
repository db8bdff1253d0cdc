package harness

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/session"
	"github.com/outboxtest/outboxtest/targets"
)

// Child plays the role that the environment names, and then ends the process. If the environment
// names no role, it returns at once. A program that opens a [Session] must call it first in main,
// with the targets whose roles are Go functions: the harness starts the program again for each role.
func Child(list ...targets.Target) {
	role := os.Getenv(roles.Variable)
	if role == "" {
		return
	}
	if err := session.PlayRole(context.Background(), role, list); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", role, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Main is the TestMain of a package that uses [Test]. It plays a role if the test binary was started
// again for one, and otherwise runs the tests.
func Main(m *testing.M, list ...targets.Target) {
	Child(list...)
	os.Setenv(mainVariable, "1")
	os.Exit(m.Run())
}

// mainVariable tells Test that Main is in use. Without Main, every start of a role would run the tests again.
const mainVariable = "OUTBOXTEST_MAIN"
