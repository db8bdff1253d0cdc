package isolate

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// A client that waits for its server's greeting shows nothing of its protocol, and a wrong greeting costs it the connection.
// This file chooses the greeting.

// Greetings is what the target says about such clients. The zero value says nothing.
type Greetings struct {
	// ByAddr has the protocols that the manifest names, by host:port. One that does not greet spares its clients any greeting.
	ByAddr map[string]Protocol
	// Env has the program's variables, which may name the server at a port.
	Env []string
	// Likeliest has the protocols of the servers that the target is known to use. Those that do not greet are ignored.
	Likeliest []Protocol
}

// greeter describes a protocol whose server speaks first.
type greeter struct {
	protocol    Protocol
	defaultPort string
	brokers.Greeting
}

// greeters puts a server that ends messages first: its clients come late and seldom, so they have the fewest chances to try again.
func greeters() (list []greeter) {
	for _, isFinal := range []bool{true, false} {
		for _, d := range brokers.All() {
			if d.Opening.Greeting.Text != "" && d.IsFinal == isFinal {
				list = append(list, greeter{Protocol(d.Kind), d.DefaultPort, d.Opening.Greeting})
			}
		}
	}
	return append(list, greeter{ProtocolMySQL, strconv.Itoa(mysqlPort), brokers.Greeting{Text: mysqlGreeting(), IsAnswer: isMySQLLogin, IsUsualPort: isMySQLPort, Words: []string{"mysql", "mariadb"}}})
}

// GreetingProtocols returns the protocols whose servers speak first, in the order in which they are worth a try.
func GreetingProtocols() (list []Protocol) {
	for _, g := range greeters() {
		list = append(list, g.protocol)
	}
	return list
}

func findGreeter(matches func(greeter) bool) (greeter, bool) {
	list := greeters()
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i], true
	}
	return greeter{}, false
}

func greeterOf(p Protocol) (greeter, bool) {
	return findGreeter(func(g greeter) bool { return g.protocol == p })
}

func (p Protocol) greets() bool {
	_, isFound := greeterOf(p)
	return isFound
}

// certainty says how a greeting was chosen.
type certainty int

const (
	guessed certainty = iota
	// named is that of the manifest, in which init also notes what it wants to try.
	named
	// evident means that the address or a variable shows the server.
	evident
)

func (gs Greetings) namedAt(a Attempt) Protocol {
	for addr, protocol := range gs.ByAddr {
		if a.isAt(addr) {
			return protocol
		}
	}
	return ProtocolUnknown
}

func (gs Greetings) choose(a Attempt, isInTLS bool) (greeter, certainty) {
	if g, greets := greeterOf(gs.namedAt(a)); greets {
		return g, named
	}
	for _, shows := range []func(greeter) bool{
		func(g greeter) bool {
			return slices.ContainsFunc(gs.Env, func(entry string) bool { return g.isInURLOf(entry, a.Port) })
		},
		func(g greeter) bool { return g.IsUsualPort(a.Port) || isInTLS && slices.Contains(g.TLSPorts, a.Port) },
		func(g greeter) bool { return g.isNamedIn(a.Host) },
		func(g greeter) bool {
			return slices.ContainsFunc(gs.Env, func(entry string) bool { return g.isInNameOf(entry, a.Port) })
		},
	} {
		if g, isFound := findGreeter(shows); isFound {
			return g, evident
		}
	}
	for _, protocol := range gs.Likeliest {
		if g, greets := greeterOf(protocol); greets {
			return g, guessed
		}
	}
	return greeters()[0], guessed
}

func (g greeter) isNamedIn(text string) bool {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(g.Words, func(word string) bool { return slices.Contains(words, word) })
}

// isInURLOf recognizes a variable such as URL=jdbc:mysql://db:24306/shop.
func (g greeter) isInURLOf(entry string, port int) bool {
	_, value, _ := strings.Cut(entry, "=")
	scheme, rest, isURL := strings.Cut(value, "://")
	return isURL && g.isNamedIn(scheme) && hasNumber(rest, port)
}

// isInNameOf recognizes a variable such as MAIL_PORT=3025.
func (g greeter) isInNameOf(entry string, port int) bool {
	name, value, _ := strings.Cut(entry, "=")
	return g.isNamedIn(name) && hasNumber(value, port)
}

func hasNumber(text string, number int) bool {
	return slices.Contains(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsDigit(r) }), strconv.Itoa(number))
}

// mysqlPort is the usual port of MySQL and MariaDB.
const mysqlPort = 3306

// isMySQLPort also knows those to which a compose file usually maps it, such as 3307, 13306 and 33061.
func isMySQLPort(port int) bool {
	const neighbours = 10
	return port%10000 >= mysqlPort && port%10000 < mysqlPort+neighbours || port/10 == mysqlPort
}

// mysqlGreeting returns a handshake of version 10 that offers everything, so that each client answers it.
func mysqlGreeting() string {
	const (
		versionAndID = "\x0a8.0.0\x00\x01\x00\x00\x00"
		capabilities = "\xff\xff\x21\x02\x00\xff\x01\x15\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
		payload      = versionAndID + "12345678\x00" + capabilities + "901234567890\x00mysql_native_password\x00"
	)
	return string([]byte{byte(len(payload)), 0, 0, 0}) + payload
}

// isMySQLLogin looks for a short packet that follows the greeting, or the request for TLS.
func isMySQLLogin(p []byte) bool {
	const headerBytes = 4
	return len(p) >= headerBytes && (bytes.Equal(p[2:headerBytes], []byte{0, 1}) || bytes.Equal(p[2:headerBytes], []byte{0, 2}))
}
