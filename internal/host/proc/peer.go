package proc

import "errors"

// These are the errors with which [FindPeer] says that none of the processes has the other end of a connection.
var (
	ErrPeerClosed  = errors.New("its client had hung up before the harness could tell which instance it was")
	ErrPeerIsOther = errors.New("its client is a process that belongs to no instance of a role")
)
