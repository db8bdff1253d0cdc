package triage

import (
	"fmt"

	"github.com/outboxtest/outboxtest/properties"
)

// AnnounceEarly tells the user of a chain's violations, if they are the first of their properties. They are proven, but
// become findings only when a further trial has shown which cell is enough.
func (tr *Triager) AnnounceEarly(chain Trial) {
	f := tr.Findings
	for _, p := range chain.Judgement.Results {
		if !p.Claimed || len(p.Violations) == 0 {
			continue
		}
		isFirst := false
		f.withLock(func() {
			if isFirst = !f.hasSighting(p.Property) && !f.isAnnouncedEarly[p.Property]; isFirst {
				f.isAnnouncedEarly[p.Property] = true
			}
		})
		if isFirst {
			tr.printFinding(p.Property, p, p.Violations[0])
		}
	}
}

// announce tells the user of a new finding, unless [Triager.AnnounceEarly] has done so.
func (tr *Triager) announce(property string, p properties.Result, v properties.Violation) {
	f, isKnown := tr.Findings, false
	f.withLock(func() { isKnown, f.isAnnouncedEarly[property] = f.isAnnouncedEarly[property], false })
	if !isKnown {
		tr.printFinding(property, p, v)
	}
}

// printFinding leaves out a violation that is only for information.
func (tr *Triager) printFinding(property string, p properties.Result, v properties.Violation) {
	switch {
	case tr.OnFinding == nil:
	case p.Warning:
		tr.OnFinding(fmt.Sprintf("warning, %s: %s", property, v.Summary))
	case p.Claimed:
		tr.OnFinding(fmt.Sprintf("violation of %s: %s", property, v.Summary))
	}
}
