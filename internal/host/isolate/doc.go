// Package isolate gives a program a network of its own, in which every address leads to the harness. It needs Linux,
// and no privilege.
//
// [Open] starts a keeper: the harness's own binary in new user, network and mount namespaces. The keeper prepares them,
// and then does the two things that a Go program cannot do from outside. It creates sockets and hands them to the
// harness, and it forks the programs, which become children of the harness. The namespaces therefore outlive the
// kills of a program, and a restart costs no more than it does outside.
//
// Three things make every address lead to the harness:
//
//   - Every IP address is local, and the harness answers the DNS queries. Each name gets an address of its own, so a
//     connection shows which name the program looked up.
//   - An nftables rule (tproxy) gives each new TCP connection to one listener of the harness, unless the program itself
//     listens there. The connection keeps its addresses, and the harness holds the other end of the program's socket. Without
//     tproxy, NAT does the same, and the harness asks the kernel for the address that was dialed.
//   - The harness reads the client's first bytes, and passes the socket on according to their protocol.
//
// No time limit takes part in that decision. If a client sends nothing, the harness looks at its threads. One that is seen to
// wait for the socket gets the likeliest greeting, and its answer shows whether that was right.
//
// With an [Image], the keeper also mounts an overlay of an unpacked image, and forks the programs into it. They stay processes
// of this machine, with their real ids.
//
// With [Folders], a program of this machine sees overlays in place of the user's folders. [Volumes] holds all overlays that several
// namespaces share.
//
// This is no sandbox against a hostile program: the program shares the user's other files and processes.
package isolate
