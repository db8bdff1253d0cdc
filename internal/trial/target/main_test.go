package target

import (
	"io"
	"net"
	"os"
	"testing"

	"go.uber.org/goleak"
)

const dialEnvVar = "SWITCHBOARD_TEST_DIAL"

// TestMain is also the switchboard's client: it connects, and stays until the connection ends.
func TestMain(m *testing.M) {
	if addr := os.Getenv(dialEnvVar); addr != "" {
		if conn, err := net.Dial("tcp", addr); err == nil {
			_, _ = io.Copy(io.Discard, conn)
		}
		return
	}
	goleak.VerifyTestMain(m)
}
