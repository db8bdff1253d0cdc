//go:build !whole

package harness

// whole is false in "make test", which runs one row of a table for each mechanism.
const whole = false
