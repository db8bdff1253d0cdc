package login

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"slices"
)

// These numbers come from the chapter "Connection Phase" of the documentation of MySQL's protocol.
const (
	withDatabase   = 1 << 3
	withProtocol41 = 1 << 9
	withTLS        = 1 << 11
	withShortProof = 1 << 15
	withPlugin     = 1 << 19
	withLongProof  = 1 << 21

	okHeader     = 0x00
	moreHeader   = 0x01
	switchHeader = 0xfe
	errorHeader  = 0xff

	// These are the steps of caching_sha2_password.
	publicKeyRequest = 2
	proofAccepted    = 3
	passwordRequest  = 4

	packetHeaderBytes = 4
	loginHeadBytes    = 32 // the capabilities, the largest packet, the character set and a filler
	nonceBytes        = 20
)

// authPlugin is a way to prove a password to MySQL.
type authPlugin string

const (
	nativePassword      authPlugin = "mysql_native_password"
	cachingSHA2Password authPlugin = "caching_sha2_password"
)

// mysqlPacket is a packet of less than the largest length.
type mysqlPacket struct {
	sequence byte
	payload  []byte
}

func payloadLength(header []byte) int {
	return int(binary.LittleEndian.Uint32(header) & maxPayloadBytes)
}

func readPacket(r io.Reader) (mysqlPacket, error) {
	header, err := readMore(r, nil, packetHeaderBytes)
	if err != nil {
		return mysqlPacket{}, err
	}
	payload, err := readMore(r, nil, payloadLength(header))
	if err == nil && len(payload) == 0 {
		err = errors.New("a packet of the login is empty")
	}
	return mysqlPacket{header[3], payload}, err
}

func (p mysqlPacket) bytes() []byte {
	return append(binary.LittleEndian.AppendUint32(nil, uint32(len(p.payload))|uint32(p.sequence)<<24), p.payload...)
}

// MySQLWithoutAliases logs in with the account, and accepts whichever password the client proves. The function onLogin is told the
// client's database, and returns the one to use.
func MySQLWithoutAliases(a Account, onLogin func(database string) string) Handshake {
	return func(client, server io.ReadWriter) error {
		greeting, err := readPacket(server)
		if err != nil {
			return err
		}
		if err := write(client, greeting.bytes()); err != nil || greeting.payload[0] == errorHeader {
			return err
		}
		answer, err := readPacket(client)
		if err != nil {
			return err
		}
		own, isLogin := parseLogin(answer.payload)
		if !isLogin {
			return write(server, answer.bytes()) // the server refuses it in its own words
		}
		c := challengeOf(greeting.payload)
		replaced := own
		replaced.user, replaced.database, replaced.plugin, replaced.proof = a.User, onLogin(own.database), c.plugin, c.proof(a.Password)
		if err := write(server, mysqlPacket{answer.sequence, replaced.payload()}.bytes()); err != nil {
			return err
		}
		result, err := c.answerUntilResult(server, a.Password)
		if err != nil {
			return err
		}
		var packets []byte
		next := answer.sequence + 1
		// PHP's driver waits for this step whenever it has sent such a proof.
		if result[0] == okHeader && own.plugin == cachingSHA2Password && len(own.proof) == sha256.Size {
			packets, next = mysqlPacket{next, []byte{moreHeader, proofAccepted}}.bytes(), next+1
		}
		return write(client, append(packets, mysqlPacket{next, result}.bytes()...))
	}
}

// mysqlLogin is the client's answer to the greeting.
type mysqlLogin struct {
	head              []byte
	user, database    string
	plugin            authPlugin
	proof, attributes []byte
}

func cutString(b []byte) (text string, rest []byte) {
	before, rest, _ := bytes.Cut(b, []byte{0})
	return string(before), rest
}

// parseLogin returns false for a request for TLS, and for anything else that it cannot replace.
func parseLogin(payload []byte) (l mysqlLogin, ok bool) {
	const maxOneByteLength = 250
	if len(payload) <= loginHeadBytes {
		return l, false
	}
	asked := binary.LittleEndian.Uint32(payload)
	user, rest := cutString(payload[loginHeadBytes:])
	if asked&withProtocol41 == 0 || asked&withTLS != 0 || asked&(withShortProof|withLongProof) == 0 || len(rest) == 0 || rest[0] > maxOneByteLength || len(rest) <= int(rest[0]) {
		return l, false
	}
	l = mysqlLogin{head: payload[:loginHeadBytes], user: user, proof: rest[1 : 1+rest[0]]}
	if rest = rest[1+rest[0]:]; asked&withDatabase != 0 {
		l.database, rest = cutString(rest)
	}
	if asked&withPlugin != 0 {
		var plugin string
		plugin, rest = cutString(rest)
		l.plugin = authPlugin(plugin)
	}
	l.attributes = rest
	return l, true
}

// payload adds two capabilities, which change nothing after the login.
func (l mysqlLogin) payload() []byte {
	asked := binary.LittleEndian.AppendUint32(nil, binary.LittleEndian.Uint32(l.head)|withDatabase|withPlugin)
	return slices.Concat(asked, l.head[len(asked):], []byte(l.user), []byte{0, byte(len(l.proof))}, l.proof, []byte(l.database+"\x00"+string(l.plugin)+"\x00"), l.attributes)
}

// challenge is the server's request for a proof of the password.
type challenge struct {
	plugin authPlugin
	nonce  []byte
}

// challengeOf reads a greeting, in which the nonce has two parts.
func challengeOf(greeting []byte) challenge {
	const firstPartAt, firstPartEnd, secondPartAt, secondPartEnd = 4, 12, 31, 43 // counted from the end of the server's version
	_, rest := cutString(greeting)
	if len(rest) <= secondPartEnd {
		return challenge{plugin: nativePassword}
	}
	plugin, _ := cutString(rest[secondPartEnd+1:])
	return challenge{authPlugin(plugin), slices.Concat(rest[firstPartAt:firstPartEnd], rest[secondPartAt:secondPartEnd])}
}

// proof is empty for an empty password, and for a plugin that the harness's user does not have.
func (c challenge) proof(password string) []byte {
	switch {
	case password == "":
	case c.plugin == nativePassword:
		once := sha1.Sum([]byte(password))
		twice := sha1.Sum(once[:])
		mask := sha1.Sum(slices.Concat(c.nonce, twice[:]))
		return xorRepeating(once[:], mask[:])
	case c.plugin == cachingSHA2Password:
		once := sha256.Sum256([]byte(password))
		twice := sha256.Sum256(once[:])
		mask := sha256.Sum256(slices.Concat(twice[:], c.nonce))
		return xorRepeating(once[:], mask[:])
	}
	return nil
}

func xorRepeating(b, mask []byte) []byte {
	for i := 0; i < len(b) && len(mask) > 0; i++ {
		b[i] ^= mask[i%len(mask)]
	}
	return b
}

// answerUntilResult answers the server's further requests, and returns the payload that accepts or refuses the login.
func (c challenge) answerUntilResult(server io.ReadWriter, password string) (result []byte, _ error) {
	for {
		p, err := readPacket(server)
		if err != nil {
			return nil, err
		}
		var answer []byte
		switch header, body := p.payload[0], p.payload[1:]; {
		case header == switchHeader:
			plugin, nonce := cutString(body)
			c = challenge{authPlugin(plugin), nonce[:min(len(nonce), nonceBytes)]}
			answer = c.proof(password)
		case header != moreHeader:
			return p.payload, nil
		case bytes.Equal(body, []byte{proofAccepted}):
			continue
		case bytes.Equal(body, []byte{passwordRequest}): // a restart or FLUSH PRIVILEGES has emptied the server's cache
			answer = []byte{publicKeyRequest}
		default:
			if answer, err = c.encrypt(password, body); err != nil {
				return nil, err
			}
		}
		if err := write(server, mysqlPacket{p.sequence + 1, answer}.bytes()); err != nil {
			return nil, err
		}
	}
}

func (c challenge) encrypt(password string, publicKeyPEM []byte) ([]byte, error) {
	block, _ := pem.Decode(publicKeyPEM)
	if block == nil {
		return nil, errors.New("the server has sent an unknown step of the login")
	}
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read the server's public key: %w", err)
	}
	rsaKey, isRSA := key.(*rsa.PublicKey)
	if !isRSA {
		return nil, errors.New("the server's public key is no RSA key")
	}
	return rsa.EncryptOAEP(sha1.New(), rand.Reader, rsaKey, xorRepeating([]byte(password+"\x00"), c.nonce), nil)
}
