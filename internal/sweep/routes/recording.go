package routes

import (
	"cmp"
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
)

// Recording is a finished pass that init has made before it knew the roles of the processes and of the servers.
type Recording struct {
	Player *Player
	// CommandFailure says how the test command has failed, or is "".
	CommandFailure string
	Renames
}

// Renames says how the names in a manifest differ from those of its recording.
type Renames struct {
	newProgramByOld map[faults.Role]faults.Role
	// oldServerByNew has the keys of the destinations and the side services that were called otherwise.
	oldServerByNew map[string]string
}

// NoteRole says that a recorded program has another role in the manifest.
func (r *Renames) NoteRole(recorded, inManifest faults.Role) {
	if r.newProgramByOld == nil {
		r.newProgramByOld = map[faults.Role]faults.Role{}
	}
	r.newProgramByOld[recorded] = inManifest
}

// NoteServer is like [Renames.NoteRole] for a destination or a side service.
func (r *Renames) NoteServer(recorded, inManifest string) {
	if r.oldServerByNew == nil {
		r.oldServerByNew = map[string]string{}
	}
	r.oldServerByNew[inManifest] = recorded
}

// ProgramOf returns the role that a recorded program has in the manifest.
func (r *Renames) ProgramOf(recorded faults.Role) faults.Role {
	return cmp.Or(r.newProgramByOld[recorded], recorded)
}

// serverOf returns the name that a recorded destination has in the manifest, if it has got a message.
func (r *Renames) serverOf(recorded faults.Server) faults.Server {
	if r.oldServerByNew[string(faults.Broker)] == string(recorded) {
		return faults.Broker
	}
	return recorded
}

// Routes is a [sweep.RouteSource] for one run. It first gives the pass the names of that run's target.
func (rec *Recording) Routes(ctx context.Context, r *sweep.Run, sc scenario.Scenario) (sweep.Routes, error) {
	p := rec.Player
	for i := range p.whole.Sent {
		m := &p.whole.Sent[i]
		m.Program = rec.ProgramOf(m.Program)
		server := faults.Broker
		if m.Destination.Name != "" {
			server = faults.DestinationNamed(m.Destination.Name)
		}
		m.Destination.Name = rec.serverOf(server).DestinationName()
	}
	for _, s := range p.samples {
		s.state = s.state.WithKeysMoved(rec.oldServerByNew)
	}
	p.commandFailure = rec.CommandFailure
	pass, err := p.result()
	if err != nil {
		return sweep.Routes{}, err
	}
	return learnFrom(ctx, &pass, r, sc)
}
