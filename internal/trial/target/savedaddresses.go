package target

import (
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// SavedAddresses holds the addresses of one trial that a target may store, as in the URL of a webhook or the path of an upload.
// In another trial they would lead nowhere, or to a third one.
type SavedAddresses struct {
	dataDir   string
	byLink    map[faults.Link]string
	byService map[string]string
}

// SaveAddresses returns those that the group has now.
func (l *Launcher) SaveAddresses(g *Group) SavedAddresses {
	saved := SavedAddresses{dataDir: l.Files.dataDir, byLink: map[faults.Link]string{}, byService: map[string]string{}}
	for _, s := range g.services.services() {
		saved.byService[s.name] = s.addr
	}
	g.switchboard.mu.Lock()
	defer g.switchboard.mu.Unlock()
	for link, listener := range g.switchboard.listenerByLink {
		saved.byLink[link] = listener.Addr().String()
	}
	return saved
}

// NewAddressReplacer returns a replacer that turns the saved addresses into the group's own.
func (l *Launcher) NewAddressReplacer(g *Group, saved SavedAddresses) (*strings.Replacer, error) {
	pairs := []string{saved.dataDir, l.Files.dataDir}
	for _, s := range g.services.services() {
		if old, ok := saved.byService[s.name]; ok {
			pairs = append(pairs, old, s.addr)
		}
	}
	for link, old := range saved.byLink {
		addr, err := g.switchboard.Addr(link)
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, old, addr)
	}
	return strings.NewReplacer(pairs...), nil
}
