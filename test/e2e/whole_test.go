//go:build whole

package e2e

// whole is true in "make whole", which runs every row of the tests' tables.
const whole = true
