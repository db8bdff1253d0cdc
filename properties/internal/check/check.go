// Package check judges the trial, where the package rules judges the target. It checks that the
// history is valid, that a pass was earned, and whether the broker itself lost events. Whatever it
// finds makes the verdict unknown at worst.
package check

import (
	"fmt"
	"slices"
)

// reasons are sentences that say why a trial cannot pass.
type reasons []string

// add appends the reasons that are not empty.
func (r *reasons) add(list ...string) {
	*r = append(*r, slices.DeleteFunc(list, func(reason string) bool { return reason == "" })...)
}

func (r *reasons) addf(format string, args ...any) { r.add(fmt.Sprintf(format, args...)) }
