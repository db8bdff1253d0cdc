// Package check decides whether a trial's result can be trusted. The package checks that the history is valid,
// that the trial tested enough to pass, and that the broker itself lost no event. A failed check can lead to the
// verdict "unknown", but never to the verdict "fail". Only the package "rules" judges the target.
package check

import (
	"fmt"
	"slices"
)

// reasons is a list of sentences that say why a trial cannot pass.
type reasons []string

// add appends the reasons that are not empty.
func (r *reasons) add(list ...string) {
	*r = append(*r, slices.DeleteFunc(list, func(reason string) bool { return reason == "" })...)
}

func (r *reasons) addf(format string, args ...any) { r.add(fmt.Sprintf(format, args...)) }
