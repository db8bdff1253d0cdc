package harness

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// notReproduced says in what the databases of the target's last run have differed from its own.
func (s *Session) notReproduced(target targets.Target) []string {
	stacks := s.servers().Stacks
	var seen []string
	for _, st := range stacks {
		seen = append(seen, st.Differences()...)
	}
	slices.Sort(seen)
	return append(manifest.NotReproduced(target, stacks[0].Database.Version()), slices.Compact(seen)...)
}

// noteRealClockOfImages puts the reason on the screen. The user may not know what the image of a side service is written in.
func noteRealClockOfImages(result *Result, target targets.Target) {
	if c := result.Clock; target.Unpack && c != nil && c.WhyReal != "" {
		result.Notes = slices.Insert(result.Notes, 0, properties.Note{Text: c.Describe()})
	}
}
