// Package proc runs the operating-system processes of a trial: the roles of a
// target and the database and broker servers. It starts, kills, pauses and resumes these processes, and keeps
// their logs. No process outlives the harness, even if the harness is killed with SIGKILL.
//
// # Processes
//
// [Start] starts a [Process] in its own process group, so that SIGKILL has the same
// effect as in production. [Process.Kill] kills the group and every descendant that
// has started its own session with setsid. Kill returns when all these processes are dead, so their ports can be
// reused at once.
//
//	g, err := proc.StartGuard(ctx, exe, []string{"OUTBOXTEST_ROLE=guard"})
//	...
//	p, err := proc.Start(ctx, proc.Spec{Name: "relay.0", Argv: []string{"./relay"}, Guard: g, LogPath: "relay.0.log"})
//	...
//	err = p.Kill()
//
// When the group's leader exits for any reason, the rest of the group and the other
// descendants are killed before [Process.Done] is closed.
//
// # Cleanup by the guard process
//
// The [Guard] is a separate process that cleans up after the harness. The guard process runs the harness's binary
// in its own session, and reads commands from a pipe. When the harness dies for any reason, the kernel closes that
// pipe. The guard process then kills the harness's child processes, and runs the tasks from
// [Guard.RegisterCleanup] in reverse order. On a normal exit, [Guard.Close] closes the pipe and so triggers the
// same cleanup. Secrets reach the guard process only through the pipe, never through a command line or an
// environment.
//
// If the guard process is killed together with the harness, [Clean] can do the cleanup later. Clean finds the run
// by a record file in the temporary folder. That file contains the run's random id (its token) and the paths to
// remove. The harness and the guard process hold a lock on the file while they are alive.
//
// # How processes are found
//
// The processes to kill are found by three methods, because each method alone misses some processes.
//
//   - The first method kills the process group. This method misses a process that has called setsid.
//   - The second method searches /proc for two environment variables, which descendants inherit.
//     OUTBOXTEST_RUN identifies the run, and OUTBOXTEST_PROCESS identifies one started process.
//     This method misses a process that clears its environment, as PostgreSQL's backends do.
//   - The third method follows the parent pids. The guard process always uses this method, and
//     [Process.Kill] uses it if [Spec.KillsTree] is set. This method misses a process whose parent
//     has already died. The guard process also misses a child that is forked after the scan of /proc.
//
// A daemon that forks twice, starts a new session and wipes its environment escapes
// all three methods.
//
// The guard process finds a new child even if the harness dies right after the fork. Until the child calls exec,
// it keeps the pipe to the guard process open. So the cleanup starts only after the child has the run's token in
// its environment.
//
// Systems other than Linux have no /proc, so processes are found there only by their process group.
//
// # Who owns a socket
//
// [FindPeer] says which process has the other end of a connection. [SocketsConnectedTo] and [OwnerNames] list the
// clients of a server. Only Linux reports either.
package proc
