//go:build !whole

package e2e

import "github.com/outboxtest/outboxtest/targets"

// whole is false in "make test-more", which runs one row of a table for each mechanism.
const whole = false

// wholeVariations returns no target, because only "make whole" compiles their roles.
func wholeVariations() []targets.Target { return nil }
