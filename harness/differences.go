package harness

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// notReproduced says in what the databases of the target's last run have differed from its own.
func (s *Session) notReproduced(target targets.Target) []string {
	stacks := s.servers().Stacks
	var seen []string
	for _, st := range stacks {
		seen = append(seen, st.DatabaseDifferences()...)
	}
	slices.Sort(seen)
	return append(manifest.NotReproduced(target, stacks[0].Database.Version()), slices.Compact(seen)...)
}
