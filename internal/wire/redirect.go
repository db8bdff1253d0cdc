package wire

import "slices"

// Redirection moves the new connections from one server to another. Open connections stay where they are.
type Redirection struct {
	board      *Board
	from       string
	links      []*link
	redirected chan struct{}
}

// BeginRedirection makes each new connection to the server at the address wait in its proxy. The caller must call
// [Redirection.Finish] once, and before [Board.Close].
func (b *Board) BeginRedirection(from string) *Redirection {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := &Redirection{board: b, from: from, redirected: make(chan struct{})}
	for _, l := range b.network.linksByName {
		if l.upstream == from {
			l.redirected, r.links = r.redirected, append(r.links, l)
		}
	}
	return r
}

// Finish sends the waiting connections, and all later ones, to the address.
func (r *Redirection) Finish(to string) {
	r.board.mu.Lock()
	defer r.board.mu.Unlock()
	for _, l := range r.links {
		l.upstream, l.redirected = to, nil
	}
	close(r.redirected)
}

// CloseOldConns closes those of the connections with the given ids that still lead to the old server.
func (r *Redirection) CloseOldConns(ids []int) {
	r.board.mu.Lock()
	defer r.board.mu.Unlock()
	for _, l := range r.links {
		for c := range l.conns {
			if c.upstream == r.from && slices.Contains(ids, c.id) {
				c.breakConnection()
			}
		}
	}
}

// awaitUpstream returns the address to which a new connection goes. The caller must hold Board.mu, which is released while
// a [Redirection] holds the connection.
func (l *link) awaitUpstream() string {
	for l.redirected != nil {
		redirected := l.redirected
		l.board.mu.Unlock()
		<-redirected
		l.board.mu.Lock()
	}
	return l.upstream
}
