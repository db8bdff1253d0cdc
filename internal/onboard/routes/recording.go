package routes

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/onboard/record"
	"github.com/outboxtest/outboxtest/internal/sweep"
)

// Recording is a finished pass that init has made before it knew the roles of the processes and of the servers.
type Recording struct {
	Player *Player
	record.Outcome
}

// Routes is a [sweep.RouteSource] for one run. It first gives the pass the names of that run's target.
func (rec Recording) Routes(ctx context.Context, r *sweep.Run, sc scenario.Scenario) (sweep.Routes, error) {
	p := rec.Player
	for i := range p.whole.Sent {
		m := &p.whole.Sent[i]
		m.Program = rec.ProgramOf(m.Program)
		server := faults.Broker
		if m.Destination.Name != "" {
			server = faults.DestinationNamed(m.Destination.Name)
		}
		m.Destination.Name = rec.ServerOf(server).DestinationName()
	}
	for _, s := range p.samples {
		s.state = s.state.WithKeysMoved(rec.OldServerByNew())
	}
	p.commandFailure = rec.CommandFailure
	pass, err := p.result()
	if err != nil {
		return sweep.Routes{}, err
	}
	return learnFrom(ctx, &pass, r, sc)
}
