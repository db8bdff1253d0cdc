package supply

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

// distrustSkippedWait accepts from such a start only that there is no effect. The skips may have ended the timeout of a client that
// waited for the broker, so a crash or a row may be their work.
func (sup *Supplier) distrustSkippedWait(f *watch.Findings) (why string) {
	if !f.HasSkippedForEffect || sup.showsNoEffect(f) {
		return ""
	}
	sup.slowConsumer = sup.TriedConsumer
	return sup.TriedConsumer + " did something while the clock skipped, so it is watched in real time."
}

func (sup *Supplier) showsNoEffect(f *watch.Findings) bool {
	return sup.TriedConsumer != "" && f.IsComplete && !f.EffectsByProgram[sup.TriedConsumer].AreKnown()
}

// hasNoEffectAsDeployed reports whether the tried process has run with the variables of its compose service, and so lacks none.
func (sup *Supplier) hasNoEffectAsDeployed(f *watch.Findings) bool {
	settings := sup.ProposedConsumers[sup.TriedConsumer].Settings
	isOfCompose := slices.ContainsFunc(settings, func(s hints.Setting) bool { return s.Origin.Service != "" })
	return sup.showsNoEffect(f) && isOfCompose && !slices.ContainsFunc(settings, func(s hints.Setting) bool { return s.Value == "" })
}
