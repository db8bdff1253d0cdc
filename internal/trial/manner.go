package trial

// Manner says how a scenario is executed. The zero value proves what it finds.
type Manner struct {
	// Again asks whether a violation comes back that a trial has proven already: what is missing
	// passes for lost after a fifth of the time that a proof takes. No verdict of the target's may
	// come of such a trial, nor may its history be shown.
	Again bool
	// Patient leaves the broker all the time until it delivers again that the consumers ask for.
	// Other trials shorten that time to a second, which proves no violation.
	Patient bool
	// AsRecorded has the first order come when the relays have looked for one, as in a recorded run.
	// That is for a fault which found nothing to strike: a relay may take up what is there at its
	// start by other messages than what comes later.
	AsRecorded bool
	// Wanted, if set, makes the scenario's Segments an offer: it is asked before each, by its index,
	// whether that one is to be played. A segment whose fault finds nothing to strike then counts as
	// one without a fault. The history is that of [Outcome.Played].
	Wanted func(segment int) bool
}
