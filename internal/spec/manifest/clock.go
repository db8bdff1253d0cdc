package manifest

// ClockKind chooses the clock of a target's trials.
type ClockKind string

// These constants are the values of [ClockKind].
const (
	// ClockAuto skips idle time wherever the target and the machine allow it.
	ClockAuto ClockKind = "auto"
	// ClockReal never skips.
	ClockReal ClockKind = "real"
)

// IsValid reports whether the kind is one of the constants, or empty.
func (k ClockKind) IsValid() bool { return k == "" || k == ClockAuto || k == ClockReal }

func checkClock(m Manifest, f *problemList) {
	if !m.Clock.IsValid() {
		f.add("clock", "there is no clock %q; write %s, or %s to keep trials from skipping idle time", m.Clock, ClockAuto, ClockReal)
	}
}
