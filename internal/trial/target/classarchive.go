package target

import (
	"context"
	"time"
)

// classArchiveTimeout is how long the JVMs may take to shut down and to write their archives, on a busy machine too.
const classArchiveTimeout = 2 * time.Minute

// RecordClasses makes the first instance of each role write a class archive at its exit, if it is a JVM that lacks one. Call
// it before the instances start. The returned function ends these JVMs and keeps their archives. A failure only costs time
// later, so it is logged.
func (g *Group) RecordClasses() (keep func(context.Context)) {
	for _, in := range g.instances {
		if in.ID.Index == 0 {
			in.java.BeginRecording()
		}
	}
	return func(ctx context.Context) {
		waiting, cancel := context.WithTimeout(ctx, classArchiveTimeout)
		defer cancel()
		for _, in := range g.instances {
			if !in.java.IsRecording() {
				continue
			}
			if err := in.java.EndRecording(ctx, in.stopsBefore(waiting)); err != nil && ctx.Err() == nil {
				g.Log.Info("a role gets no class archive", "role", in.ID.Role, "why", err)
			}
		}
	}
}

// stopsBefore asks the instance to stop, and reports whether it did so before the context ended. Otherwise it is killed.
func (in *Instance) stopsBefore(ctx context.Context) bool {
	p, exitRecorded := in.Process(true)
	if p == nil {
		return false
	}
	defer func() { _ = p.Kill() }() // this also ends the children of a process that has exited
	if RequestStop(p) != nil {
		return false
	}
	select {
	case <-exitRecorded:
		return p.State().Code >= 0
	case <-ctx.Done():
		return false
	}
}
