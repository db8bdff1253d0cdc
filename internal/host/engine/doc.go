// Package engine runs containers for a job: its servers and, if the manifest asks for
// it, its roles. No other package imports testcontainers-go or the engine's client.
//
//	e, err := engine.Connect(ctx, engine.Options{RunID: "k3x9", Guard: guard})
//	...
//	c, err := e.Start(ctx, engine.Spec{Name: "postgres", Image: "postgres:16", Ports: map[int]int{5432: 0}})
//	...
//	c.Addr(5432)                   // stays the same after Restart
//	err = c.Kill()                 // SIGKILL; returns when the container is dead
//	err = c.Restart(ctx)           // the same container, data and ports
//	err = e.Close()                // removes everything that the run created
//
// A [Container] is used like a [proc.Process], and methods with the same name behave in the same way.
//
// # Cleanup
//
// Everything that a run creates has labels that name the run and its process.
// [Engine.Close] removes everything with the run's label. If the harness is killed, a separate guard process
// removes these resources by calling [CleanUpRun]. If the guard process is killed too, [Clean] can remove the
// resources later. Clean does not touch the containers of runs that are still alive.
package engine
