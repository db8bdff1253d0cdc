package isolate

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

const dialingProgram = `
import socket
own = socket.create_server(("0.0.0.0", 7000))
for host, port in ("localhost", 7000), ("payments.example", 7000), ("192.0.2.7", 5432), ("localhost", 1):
    client = socket.create_connection((host, port))
    client.sendall(b"\0\0\0\x08\x04\xd2\x16/" if port == 5432 else b"GET / HTTP/1.1\r\n\r\n")
    if (host, port) == ("localhost", 7000):
        own.accept()[0].sendall(b"itself")
    try:
        print(client.recv(99).decode())
    except ConnectionResetError:
        print("refused")
`

func TestConnectionsLeadToTheSamePlacesWithoutTproxy(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs namespaces")
	}
	for _, switchedOff := range []string{"", "1"} {
		t.Setenv(inside.NoTproxyEnvVar, switchedOff)
		n, err := Open(t.Context(), Options{SelfCommand: self, Routes: Routes{Database: ProtocolPostgres, HandOver: func(_ Attempt, client net.Conn, _ []byte, _ *Answers) {
			_, _ = client.Write([]byte("database"))
			_ = client.Close()
		}}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() })
		p, err := proc.Start(t.Context(), proc.Spec{Argv: []string{"python3", "-c", dialingProgram}, Launch: n.Launch})
		if err != nil {
			t.Fatal(err)
		}
		<-p.Done()
		got := strings.Fields(p.Tail())
		for _, a := range n.Attempts() {
			got = append(got, a.Addr())
		}
		const want = "[itself refused database refused payments.example:7000 192.0.2.7:5432 localhost:1]"
		if fmt.Sprint(got) != want || switchedOff != "" && !n.keeper.usesNAT {
			t.Errorf("with NAT: %v\n got %v\nwant %s", n.keeper.usesNAT, got, want)
		}
	}
}
