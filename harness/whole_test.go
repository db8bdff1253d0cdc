//go:build whole

package harness

// whole is true in "make whole", which runs every row of the tests' tables.
const whole = true
