package proc

// ClientState is what the program at the other end of a connection is seen to do.
type ClientState int

// These are the values of [ClientState].
const (
	// ClientUnseen means that the kernel shows no process with that socket.
	ClientUnseen ClientState = iota
	// ClientBusy means that a thread is at work, and may be about to write.
	ClientBusy
	// ClientBusyAndReading is like ClientBusy, while another thread is blocked in a read of the socket.
	ClientBusyAndReading
	// ClientIdle means that all threads sleep, and none waits for the socket.
	ClientIdle
	// ClientWaiting means that all threads sleep, and that bytes on the socket would wake one.
	ClientWaiting
)
