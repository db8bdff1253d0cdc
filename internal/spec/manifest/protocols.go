package manifest

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// OtherProtocol is the value in [Manifest.Protocols] for clients that speak first, however long they wait before.
const OtherProtocol = "other"

func checkProtocols(m Manifest, f *problemList) {
	if len(m.Protocols) > 0 && !m.Isolate {
		f.add("protocols", "only isolation leads an address to a server; write isolate: true, or leave this key out")
	}
	known := []string{string(databases.MySQLDialect), OtherProtocol}
	for _, d := range brokers.All() {
		if d.Opening.Greeting.Text != "" {
			known = append(known, string(d.Kind))
		}
	}
	for _, addr := range slices.Sorted(maps.Keys(m.Protocols)) {
		host, port, _ := net.SplitHostPort(addr) // both are empty after an error
		if number, err := strconv.ParseUint(port, 10, 16); host == "" || number == 0 || err != nil {
			f.add(yamlfile.JoinKey("protocols", addr), "%q is no address; write a host and a port, such as localhost:3025", addr)
		} else if !slices.Contains(known, m.Protocols[addr]) {
			f.add(yamlfile.JoinKey("protocols", addr), "%q is no protocol here; write one of %s", m.Protocols[addr], strings.Join(slices.Sorted(slices.Values(known)), ", "))
		}
	}
}
