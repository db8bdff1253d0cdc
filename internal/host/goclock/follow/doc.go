// Package follow puts a running Go program on the clock of package clock, if the harness has started it on one.
// It does for a Go program what clock/library/clock.c does for the others.
//
// The harness's own binary calls it, and command clocklink adds it to a user's program. So it has to compile with each
// version of Go that package goclock knows, and may import only what package os imports.
package follow
