package frame

// Rewriter is a [Conversation] for a protocol in which the server tells its clients where to connect and which
// versions to speak. The proxy changes these answers, because the clients would otherwise bypass it or use a
// format that it cannot read. It changes nothing else.
type Rewriter interface {
	Conversation
	// SetProxyAddress sets the host:port at which clients reach the proxy. It is called once, before any other method.
	SetProxyAddress(addr string)
	// Rewrite takes the bytes of one direction as they arrive, in chunks of any size, and returns their
	// replacement. It returns p itself if nothing changes. It may buffer bytes that it cannot decide on yet, and
	// returns them first in a later call. Split and Read see only what Rewrite has returned. Rewrite never changes
	// p and keeps no reference to it.
	Rewrite(dir Direction, p []byte) []byte
	// Rest returns the bytes that are still buffered when one side has closed: the start of an incomplete frame.
	Rest(dir Direction) []byte
}
