package login

import (
	"bytes"
	"io"
	"strings"
	"testing"
)

func trialAccount() Account { return Account{User: "trial", Password: "word", Database: "db1"} }

// exchange runs a handshake between two peers that send fixed bytes, and returns what each peer receives.
func exchange(h Handshake, fromClient, fromServer string) (toClient, toServer string, err error) {
	type peer struct {
		io.Reader
		io.Writer
	}
	var client, server bytes.Buffer
	err = h(peer{strings.NewReader(fromClient), &client}, peer{strings.NewReader(fromServer), &server})
	return client.String(), server.String(), err
}

type handshakeCase struct {
	name                                       string
	handshake                                  Handshake
	fromClient, fromServer, toClient, toServer string
}

func handshakeCases() []handshakeCase {
	const askForTLS, cancel = "\x00\x00\x00\x08\x04\xd2\x16\x2f", "\x00\x00\x00\x10\x04\xd2\x16\x2eprockey!"
	const amqpHeader, noProperties = "AMQP\x00\x00\x09\x01", "\x00\x00\x00\x00"
	message := func(kind, body string) string { return kind + string(sized([]byte(body))) }
	method := func(number uint32, arguments string) string { return string(methodFrame(number, []byte(arguments))) }
	own := message("", "\x00\x03\x00\x00user\x00shop\x00TimeZone\x00UTC\x00database\x00orders\x00\x00")
	replaced := message("", "\x00\x03\x00\x00user\x00trial\x00database\x00db1\x00TimeZone\x00UTC\x00\x00")
	ok, refusal := message("R", "\x00\x00\x00\x00"), message("E", "SFATAL\x00\x00")
	startAndTune, tuneOK := method(10<<16|10, "start")+method(10<<16|30, "tune"), method(10<<16|31, "tune")
	postgres := Postgres(trialAccount(), settingsOfClerk)
	return append(mysqlCases(), []handshakeCase{
		{"PostgreSQL asks for the password", postgres, askForTLS + own, message("R", "\x00\x00\x00\x03") + ok, "N" + ok, replaced + message("p", "word\x00")},
		{"PostgreSQL refuses", postgres, own, refusal, refusal, replaced},
		{
			"the role has settings", postgres, message("", "\x00\x03\x00\x00options\x00-c jit=on\x00user\x00clerk\x00\x00"), ok,
			ok, message("", "\x00\x03\x00\x00user\x00trial\x00database\x00db1\x00options\x00-c search_path=a,\\ b\\\\ -c jit=off -c jit=on\x00\x00"),
		},
		{
			"the role keeps its name", postgres, message("", "\x00\x03\x00\x00user\x00limited\x00\x00"), message("R", "\x00\x00\x00\x05salt") + ok,
			ok, message("", "\x00\x03\x00\x00user\x00limited\x00database\x00db1\x00\x00") + message("p", "md5"+md5Hex(md5Hex("wordlimited")+"salt")+"\x00"),
		},
		{"a cancellation", postgres, cancel, "", "", cancel},
		{
			"NATS", NATS(trialAccount()), "CONNECT {\"jwt\":\"j\",\"protocol\":1}\r\nPING\r\n", "INFO {\"max_payload\":1048576}\r\n",
			"INFO {\"max_payload\":1048576,\"nonce\":\"outboxtest\"}\r\n", "CONNECT {\"pass\":\"word\",\"protocol\":1,\"user\":\"trial\"}\r\nPING\r\n",
		},
		{
			"AMQP", AMQP(trialAccount()), amqpHeader + method(connectionStartOK, noProperties+"\x08AMQPLAIN") + tuneOK + method(connectionOpen, "\x01/\x00\x00"), startAndTune,
			startAndTune, amqpHeader + method(connectionStartOK, noProperties+"\x05PLAIN\x00\x00\x00\x0b\x00trial\x00word\x05en_US") + tuneOK + method(connectionOpen, "\x03db1\x00\x00"),
		},
		{"AMQP 1.0", AMQP(trialAccount()), "AMQP\x00\x01\x00\x00", "", "", "AMQP\x00\x01\x00\x00"},
	}...)
}

func settingsOfClerk(user, database string) Session {
	if user != "clerk" || database != "clerk" {
		return Session{KeepsUser: user == "limited"}
	}
	return Session{Settings: []string{`search_path=a, b\`, "jit=off"}}
}

func TestAHandshakeReplacesOnlyTheLogin(t *testing.T) {
	for _, c := range handshakeCases() {
		if toClient, toServer, err := exchange(c.handshake, c.fromClient, c.fromServer); err != nil || toClient != c.toClient || toServer != c.toServer {
			t.Errorf("%s: %v\nthe client got %q\nwant           %q\nthe server got %q\nwant           %q", c.name, err, toClient, c.toClient, toServer, c.toServer)
		}
	}
}

// The exchange is the example of RFC 7677.
func TestTheProofOfSCRAM(t *testing.T) {
	const nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	got, err := scram{"pencil", "n=user,r=rOprNGfwEbeRWgbNEkqO"}.proof("r=" + nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096")
	if want := "c=biws,r=" + nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="; err != nil || string(got) != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// A handshake must end on any bytes, and must not tell the client the trial's password.
func FuzzHandshakes(f *testing.F) {
	for _, c := range handshakeCases() {
		f.Add(c.fromClient, c.fromServer)
		f.Add(c.fromClient[:len(c.fromClient)-1], c.fromServer)
	}
	f.Fuzz(func(t *testing.T, fromClient, fromServer string) {
		a := Account{User: "trial", Password: "a password that no fuzzer guesses", Database: "db1"}
		for _, h := range []Handshake{Postgres(a, settingsOfClerk), mysqlToTrial(a), NATS(a), AMQP(a)} {
			if toClient, _, _ := exchange(h, fromClient, fromServer); strings.Contains(toClient, a.Password) && !strings.Contains(fromServer, a.Password) {
				t.Errorf("the client got %q", toClient)
			}
		}
	})
}
