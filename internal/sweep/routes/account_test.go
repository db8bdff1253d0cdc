package routes

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestConnectionsThatKeepARunFromPassing(t *testing.T) {
	m := manifest.Manifest{Requests: &manifest.Requests{Port: 3000, Waives: []string{"localhost:9000"}}}
	for _, c := range []struct {
		role, ledTo string
		port        int
		want        string
	}{
		{manifest.RoleRelay, isolate.LedToBroker, 3000, "the relay calls the app"},
		{manifest.RoleRelay, isolate.LedToBroker, 3001, ""},
		{manifest.RoleConsumer, isolate.LedToApp, 3000, ""},
		{manifest.RoleApp, "", 3001, "has no server there"},
		{manifest.RoleApp, "", 9000, ""},
	} {
		got := doubtAbout(isolate.Attempt{Host: "localhost", Port: c.port, Protocol: isolate.ProtocolHTTP, LedTo: c.ledTo, Role: c.role}, m)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
