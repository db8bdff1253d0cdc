package login

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
)

// maxSCRAMIterations keeps a server from asking for hours of work.
const maxSCRAMIterations = 1 << 20

// scram is the client's side of one SCRAM-SHA-256 exchange without channel binding (RFC 5802 and RFC 7677).
type scram struct{ password, bareFirstMessage string }

// newSCRAM leaves the user's name empty, because PostgreSQL takes it from the startup message.
func newSCRAM(password string) scram { return scram{password, "n=,r=" + rand.Text()} }

func (s scram) firstMessage() string { return "n,," + s.bareFirstMessage }

// proof returns the client's final message.
func (s scram) proof(challenge string) ([]byte, error) {
	fields := map[string]string{}
	for field := range strings.SplitSeq(challenge, ",") {
		name, value, _ := strings.Cut(field, "=")
		fields[name] = value
	}
	salt, err := base64.StdEncoding.DecodeString(fields["s"])
	iterations, _ := strconv.Atoi(fields["i"])
	if err != nil || iterations < 1 || iterations > maxSCRAMIterations {
		return nil, errors.New("the server's SCRAM challenge cannot be read")
	}
	salted, err := pbkdf2.Key(sha256.New, s.password, salt, iterations, sha256.Size)
	if err != nil {
		return nil, err
	}
	final := "c=biws,r=" + fields["r"] // biws is "n,," in base64
	key := sign(salted, "Client Key")
	storedKey := sha256.Sum256(key)
	subtle.XORBytes(key, key, sign(storedKey[:], s.bareFirstMessage+","+challenge+","+final))
	return []byte(final + ",p=" + base64.StdEncoding.EncodeToString(key)), nil
}

func sign(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
