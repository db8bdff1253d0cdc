//go:build !linux

package proc

// Client exists only on Linux.
type Client struct{}

// FindClient finds nothing.
func FindClient(_, _, _ int) *Client { return &Client{} }

// Again finds nothing.
func (c *Client) Again() *Client { return c }

// State returns [ClientUnseen].
func (*Client) State() ClientState { return ClientUnseen }
