// Package check decides whether a trial's result can be trusted. The package checks that the history is valid,
// that the trial tested enough to pass, and that the broker itself lost no event. A failed check can make the
// verdict unknown, but never fail. The package rules judges the target.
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
