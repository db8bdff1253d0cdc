// Package outer runs the command in one container, for a machine that cannot isolate a process.
//
// The command on the user's machine stays as the host. It starts a container whose first process is the bridge, and all that
// passes between the two goes through that process's standard input and output. So the container needs neither a network nor the
// engine's socket.
//
// The bridge starts the Linux build with the user's arguments. That inner command asks the host for what only the user's machine has:
// images ([HostImages]), a port ([Listen]), and the user's own programs ([OnHost]).
package outer
