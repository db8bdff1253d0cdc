package mysqlwire

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// OfferTLS implements [frame.Upgrader].
func (c *Conversation) OfferTLS() frame.Upgrade {
	c.handshake.isTLSOffered = true
	return &upgrade{}
}

// upgradeStage says what an upgrade waits for.
type upgradeStage uint8

const (
	upgradeAwaitsChoice upgradeStage = iota
	upgradeAwaitsLogin
	upgradeAwaitsResult
	upgradeAwaitsPassword
	upgradeAwaitsPublicKey
	upgradeHasPublicKey
	upgradeIsOver
)

// These are steps of caching_sha2_password.
const publicKeyRequest, passwordRequest = 2, 4

const nonceBytes = 20

// upgrade hides the request for TLS from the server. That packet has a number, so each side keeps a count of its own until
// the login is over.
//
// A server whose cache lacks the user asks for the password itself. The client sends it as it is, since it has TLS. The
// server has none and wants it encrypted, so the upgrade does that.
type upgrade struct {
	stage                      upgradeStage
	nextToServer, nextToClient byte
	nonce, publicKeyPEM        []byte
}

func (u *upgrade) FromClient(p []byte) frame.UpgradeStep {
	switch {
	case u.stage == upgradeIsOver:
		return frame.UpgradeStep{IsLast: true}
	case len(p) < headerBytes:
		return frame.UpgradeStep{}
	case u.stage == upgradeAwaitsChoice && p[3] != 1, payloadLength(p) > frame.MaxRead:
		return frame.UpgradeStep{IsLast: true}
	case len(p) < headerBytes+payloadLength(p):
		return frame.UpgradeStep{}
	}
	u.nextToClient = p[3] + 1
	return u.stepFor(bytes.Clone(p[headerBytes : headerBytes+payloadLength(p)]))
}

func (u *upgrade) stepFor(payload []byte) frame.UpgradeStep {
	consumed, asked := headerBytes+len(payload), capabilities(newFields(payload).number(4))
	switch u.stage {
	case upgradeAwaitsChoice:
		if asked&withTLS == 0 {
			return frame.UpgradeStep{IsLast: true}
		}
		u.stage = upgradeAwaitsLogin
		return frame.UpgradeStep{Consumed: consumed, StartsTLS: true}
	case upgradeAwaitsLogin:
		if u.stage = upgradeAwaitsResult; asked&withTLS != 0 {
			binary.LittleEndian.PutUint32(payload, uint32(asked&^withTLS))
		}
	case upgradeAwaitsPassword:
		if u.stage = upgradeAwaitsResult; bytes.HasSuffix(payload, []byte{0}) { // otherwise the client asks for the key itself
			u.stage, consumed, payload = upgradeAwaitsPublicKey, 0, []byte{publicKeyRequest}
		}
	case upgradeAwaitsPublicKey:
		return frame.UpgradeStep{AwaitsServer: true}
	case upgradeHasPublicKey:
		u.stage, payload = upgradeAwaitsResult, u.encrypt(payload)
	case upgradeAwaitsResult, upgradeIsOver:
	}
	return frame.UpgradeStep{Consumed: consumed, ToServer: append(header(len(payload), u.nextToServer), payload...)}
}

func (u *upgrade) FromServer(p []byte) (toClient []byte) {
	for u.stage != upgradeIsOver && len(p) > headerBytes && len(p) >= headerBytes+payloadLength(p) {
		payload := bytes.Clone(p[headerBytes : headerBytes+payloadLength(p)])
		u.nextToServer, p = p[3]+1, p[headerBytes+len(payload):]
		if u.readServer(payload); u.stage != upgradeHasPublicKey {
			toClient = slices.Concat(toClient, header(len(payload), u.nextToClient), payload)
			u.nextToClient++
		}
	}
	return append(toClient, p...)
}

func (u *upgrade) readServer(payload []byte) {
	switch {
	case len(payload) == 0, payload[0] == okHeader, payload[0] == errorHeader:
		u.stage = upgradeIsOver
	case u.stage == upgradeAwaitsChoice:
		u.addOffer(payload)
	case payload[0] == eofHeader: // another plugin, with a new nonce
		_, nonce, _ := bytes.Cut(payload, []byte{0})
		u.nonce = nonce[:min(len(nonce), nonceBytes)]
	case u.stage == upgradeAwaitsPublicKey:
		u.stage, u.publicKeyPEM = upgradeHasPublicKey, payload[1:]
	case bytes.Equal(payload, []byte{moreAuthHeader, passwordRequest}):
		u.stage = upgradeAwaitsPassword
	}
}

// addOffer changes a greeting, and keeps its nonce. One part of that stands before the capabilities, and one after them.
func (u *upgrade) addOffer(payload []byte) {
	const firstPartBytes, secondPartOffset = 8, 13
	g, ok := parseGreeting(payload)
	if !ok {
		return
	}
	binary.LittleEndian.PutUint16(payload[g.lowerHalfAt:], uint16(g.capabilities|withTLS))
	nonce := slices.Concat(payload[g.lowerHalfAt-1-firstPartBytes:g.lowerHalfAt-1], payload[min(len(payload), g.upperHalfAt+secondPartOffset):])
	u.nonce = nonce[:min(len(nonce), nonceBytes)]
}

// encrypt returns nothing if it cannot use the server's key. The server then refuses the login in its own words.
func (u *upgrade) encrypt(password []byte) []byte {
	block, _ := pem.Decode(u.publicKeyPEM)
	if block == nil || len(u.nonce) == 0 {
		return nil
	}
	parsed, _ := x509.ParsePKIXPublicKey(block.Bytes)
	key, isRSA := parsed.(*rsa.PublicKey)
	if !isRSA {
		return nil
	}
	for i := range password {
		password[i] ^= u.nonce[i%len(u.nonce)]
	}
	encrypted, _ := rsa.EncryptOAEP(sha1.New(), rand.Reader, key, password, nil)
	return encrypted
}
