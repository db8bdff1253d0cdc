package wire

import "slices"

// HoldNewConnections makes each new connection to the server at upstream wait in its proxy. Open connections stay where
// they are. The caller must call redirect once, and before [Board.Close]. The waiting connections and all later ones then
// go to the given address.
func (b *Board) HoldNewConnections(upstream string) (redirect func(to string)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	redirected := make(chan struct{})
	var held []*link
	for _, l := range b.network.linksByName {
		if l.upstream == upstream {
			l.redirected, held = redirected, append(held, l)
		}
	}
	return func(to string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, l := range held {
			l.upstream, l.redirected = to, nil
		}
		close(redirected)
	}
}

// chooseUpstream tells Toxiproxy where the connection that it has just accepted goes. It runs on the one goroutine that
// reads that address, because Toxiproxy's own way to change it closes every connection. The caller must hold Board.mu.
func (l *link) chooseUpstream() {
	for l.redirected != nil {
		redirected := l.redirected
		l.board.mu.Unlock()
		<-redirected
		l.board.mu.Lock()
	}
	if l.proxy.Upstream != l.upstream {
		l.proxy.Upstream = l.upstream
	}
}

// CloseConnsTo closes those of the connections with the given ids that lead to the server at upstream.
func (b *Board) CloseConnsTo(upstream string, ids []int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.linksByName {
		for c := range l.conns {
			if c.upstream == upstream && slices.Contains(ids, c.id) {
				c.breakConnection()
			}
		}
	}
}
