package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestProtocolsAreChecked(t *testing.T) {
	for keys, want := range map[string]string{
		"isolate: true\nprotocols: {'mail:3025': smtp, 'db:7': mysql, 'api:8': other}": "<nil>",
		"isolate: true\nprotocols: {'mail:3025': kafka}":                               "write one of mysql, nats, other, smtp",
		"isolate: true\nprotocols: {mail: smtp}":                                       "write a host and a port",
		"protocols: {'mail:3025': smtp}":                                               "write isolate: true",
	} {
		if _, err := loadMarket(t, marketCompose, keys); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s gives %v, want %s", keys, err, want)
		}
	}
}
