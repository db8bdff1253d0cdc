package login

import (
	"bytes"
	"crypto/sha1"
	"encoding/binary"
	"io"
	"strings"
	"testing"
)

const testNonce = "abcdefghijklmnopqrst"

func packet(sequence byte, payload string) string {
	return string(mysqlPacket{sequence, []byte(payload)}.bytes())
}

func greetingWith(plugin authPlugin) string {
	return packet(0, "\x0a8.4.0\x00conn"+testNonce[:8]+strings.Repeat("\x00", 19)+testNonce[8:]+"\x00"+string(plugin)+"\x00")
}

// loginOf leaves out the capability for a database if there is none.
func loginOf(user, proof, database string, plugin authPlugin) string {
	asked := uint32(withProtocol41 | withShortProof | withPlugin)
	if database != "" {
		asked, database = asked|withDatabase, database+"\x00"
	}
	head := append(binary.LittleEndian.AppendUint32(nil, asked), make([]byte, loginHeadBytes-4)...)
	return packet(1, string(head)+user+string([]byte{0, byte(len(proof))})+proof+database+string(plugin)+"\x00attributes")
}

func mysqlToTrial(a Account) Handshake {
	return MySQLWithoutAliases(a, func(string) string { return a.Database })
}

func mysqlCases() []handshakeCase {
	const ok, refusal, accepted = "\x00\x00\x00\x02\x00\x00\x00", "\xff\x10\x04full", "\x01\x03"
	h, ownProof := mysqlToTrial(trialAccount()), strings.Repeat("p", 32)
	proof := func(plugin authPlugin) string { return string(challenge{plugin, []byte(testNonce)}.proof("word")) }
	replaced := func(plugin authPlugin) string { return loginOf("trial", proof(plugin), "db1", plugin) }
	native, sha2 := greetingWith(nativePassword), greetingWith(cachingSHA2Password)
	return []handshakeCase{
		{"MariaDB", h, loginOf("shop", "own", "orders", nativePassword), native + packet(2, ok), native + packet(2, ok), replaced(nativePassword)},
		{
			"MySQL", h, loginOf("shop", ownProof, "orders", cachingSHA2Password), sha2 + packet(2, accepted) + packet(3, ok),
			sha2 + packet(2, accepted) + packet(3, ok), replaced(cachingSHA2Password),
		},
		{
			"MySQL, and a client without a password or a database", h, loginOf("root", "", "", cachingSHA2Password), sha2 + packet(2, accepted) + packet(3, ok),
			sha2 + packet(2, ok), replaced(cachingSHA2Password),
		},
		{
			"the server changes the plugin", h, loginOf("shop", "own", "orders", nativePassword), sha2 + packet(2, "\xfe"+string(nativePassword)+"\x00"+testNonce+"\x00") + packet(4, ok),
			sha2 + packet(2, ok), replaced(cachingSHA2Password) + packet(3, proof(nativePassword)),
		},
		{"MySQL refuses", h, loginOf("shop", ownProof, "orders", cachingSHA2Password), sha2 + packet(2, refusal), sha2 + packet(2, refusal), replaced(cachingSHA2Password)},
		{"MySQL is full", h, "?", packet(0, refusal), packet(0, refusal), ""},
	}
}

// The test checks the proof as the server does, which knows only the double hash.
func TestTheProofOfMySQL(t *testing.T) {
	once := sha1.Sum([]byte("word"))
	stored := sha1.Sum(once[:])
	mask := sha1.Sum([]byte(testNonce + string(stored[:])))
	c := challengeOf([]byte(greetingWith(nativePassword))[packetHeaderBytes:])
	for password, want := range map[string]bool{"word": true, "other": false} {
		if got := sha1.Sum(xorRepeating(c.proof(password), mask[:])) == stored; got != want {
			t.Errorf("the server accepts %s: %t", password, got)
		}
	}
}

func TestCommandsNameTheTrialsDatabase(t *testing.T) {
	const use = "\x03USE shop"
	for sent, want := range map[string]string{
		packet(0, "\x02shop") + packet(0, "\x16SELECT 1 FROM shop.t"): packet(0, "\x02db1") + packet(0, "\x16SELECT 1 FROM `db1`.t"),
		packet(0, "\x03\x00\x01USE shop"):                             packet(0, "\x03\x00\x01USE `db1`"),
		packet(0, "\x11shop\x00"):                                     packet(0, "\x1f"),
		// The lines of a file are no commands, even if their packet has the number 0.
		packet(2, use) + packet(255, use) + packet(0, use): packet(2, use) + packet(255, use) + packet(0, use),
		packet(255, "") + packet(0, use):                   packet(255, "") + packet(0, "\x03USE `db1`"),
	} {
		var server struct {
			bytes.Buffer
			io.Closer
		}
		w := commandWriter{ReadWriteCloser: &server, rewrite: NewMySQL(trialAccount()).rewriteCommand}
		for _, b := range []byte(sent) {
			if _, err := w.Write([]byte{b}); err != nil {
				t.Fatal(err)
			}
		}
		if server.String() != want {
			t.Errorf("%q became %q, want %q", sent, server.String(), want)
		}
	}
}
