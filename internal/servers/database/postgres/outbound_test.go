package postgres

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
)

func testNoOtherServerIsReached(t *testing.T, p *Server) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	defer func() { _ = listener.Close() }()
	var wasReached atomic.Bool
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			wasReached.Store(true)
			_ = conn.Close()
		}
	}()
	_, port, err := net.SplitHostPort(listener.Addr().String())
	must(t, err)
	// A schema may have such objects, as long as nothing uses them.
	conn := session(t, freshDatabase(t, p), fmt.Sprintf(`CREATE EXTENSION dblink; CREATE EXTENSION postgres_fdw;
		CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '%s', sslmode 'require');
		CREATE USER MAPPING FOR PUBLIC SERVER other; CREATE FOREIGN TABLE far (n int) SERVER other`, port))
	for _, sql := range []string{
		"INSERT INTO far VALUES (1)",
		"SELECT dblink_exec('postgres://127.0.0.1:" + port + "/a', 'SELECT 1')",
		"CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=" + port + "' PUBLICATION p",
	} {
		_, err := conn.Exec(t.Context(), sql)
		if wasReached.Swap(false) || err == nil || !strings.Contains(problemOfRejectedSQL(err, 0).What, "to no other server") {
			t.Errorf("%s was not stopped: %v", sql, err)
		}
	}
}
