package propose

import (
	"strings"
	"testing"
	"testing/fstest"
)

// TestWhosePort: the service, which is called shop, gets its port by the variables that are about itself,
// and is told that it lacks one where it reads only the port of another server.
func TestWhosePort(t *testing.T) {
	for name, own := range map[string]bool{
		"HTTP_PORT": true, "APP_PORT": true, "SERVER_PORT": true, "API_LISTEN_PORT": true, "FLASK_RUN_PORT": true, "SHOP_PORT": true, "SHOP_HTTP_PORT": true,
		"REDIS_PORT": false, "MAIL_PORT": false, "MAIL_SERVER_PORT": false, "CLICKHOUSE_HTTP_PORT": false, "PAYMENT_SERVICE_PORT": false, "SHOP_REDIS_PORT": false,
	} {
		p := look(t, fstest.MapFS{"app.py": {Data: []byte(aService + "N = os.environ.get('" + name + "', '1234')\n")}})
		if got := p.m.App.Env[name]; (got == portNumber) != own {
			t.Errorf("%s is %q", name, got)
		}
		if why := strings.Join(p.Why(Start), "\n"); strings.Contains(why, "where the service learns its port") == own {
			t.Errorf("with %s it says\n%s", name, why)
		}
	}
}
