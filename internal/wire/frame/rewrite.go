package frame

// Rewriter is a [Conversation] that can also change the traffic. In some protocols, the server tells its clients
// which addresses and protocol versions to use. The proxy rewrites these answers, so that clients neither bypass
// the proxy nor use a format that the codec cannot decode. All other answers stay unchanged.
type Rewriter interface {
	Conversation
	// SetProxyAddress sets the host:port at which clients reach the proxy. It is called once, before any other method.
	SetProxyAddress(addr string)
	// Rewrite takes the bytes of one direction in chunks of any size, and returns the bytes to forward. It returns
	// p itself if nothing changes. It may buffer an incomplete message and return it at the start of a later
	// result. Split and Read see only what Rewrite has returned. Rewrite never changes p and keeps no reference to
	// it.
	Rewrite(dir Direction, p []byte) []byte
	// Rest returns the bytes that are still buffered after the sender has closed the connection. These bytes are
	// the start of an incomplete frame.
	Rest(dir Direction) []byte
}
