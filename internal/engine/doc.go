// Package engine runs containers for a job: its servers and, if the manifest asks for
// it, its roles. No other package imports testcontainers-go or the engine's client.
//
//	e, err := engine.Connect(ctx, engine.Options{Run: "k3x9", Guard: guard})
//	...
//	c, err := e.Start(ctx, engine.Spec{Name: "postgres", Image: "postgres:16", Ports: map[int]int{5432: 0}})
//	...
//	c.Addr(5432)                   // stays the same after Restart
//	err = c.Kill()                 // SIGKILL; returns when the container is dead
//	err = c.Restart(ctx)           // the same container, data and ports
//	err = e.Close()                // removes everything that the run created
//
// A [Container] is used like a [proc.Process]: methods with the same name do the same.
//
// # Cleanup
//
// Everything that a run creates has labels that name the run and its process.
// [Engine.Close] removes everything with the run's label. If the harness is killed, the
// guard does that through [Undo]. If the guard is killed too, [Clean] later removes what
// belongs to dead processes, and leaves the containers of living runs alone.
package engine
