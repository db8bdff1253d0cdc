package authority

import (
	"crypto/sha1"
	"encoding/binary"
	"encoding/pem"
	"path"
	"slices"
	"strings"
)

// These are the names of the files that hold the authority's certificate.
const (
	PEMFile       = "ca.pem"
	JavaStoreFile = "ca.jks"
)

// javaStorePassword is that of every JDK's own store. It only guards a checksum.
const javaStorePassword = "changeit"

// Files returns the content of each file by its name. None holds a secret.
func (a *Authority) Files() map[string]string {
	return map[string]string{
		PEMFile:       string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.root.Leaf.Raw})),
		JavaStoreFile: string(javaStore(a.root.Leaf.Raw)),
	}
}

// javaStore returns a JKS file with one trusted certificate. A JVM takes no PEM file, and keytool needs a second to start.
func javaStore(certificate []byte) []byte {
	const (
		head         = "\xfe\xed\xfe\xed" + "\x00\x00\x00\x02" + "\x00\x00\x00\x01"                                     // the format, its version, one entry
		entry        = "\x00\x00\x00\x02" + "\x00\x0aoutboxtest" + "\x00\x00\x00\x00\x00\x00\x00\x00" + "\x00\x05X.509" // trusted, the alias, no date, the type
		checksumSalt = "Mighty Aphrodite"
	)
	store := append(binary.BigEndian.AppendUint32([]byte(head+entry), uint32(len(certificate))), certificate...)
	var password []byte
	for _, letter := range javaStorePassword {
		password = binary.BigEndian.AppendUint16(password, uint16(letter))
	}
	checksum := sha1.Sum(slices.Concat(password, []byte(checksumSalt), store))
	return append(store, checksum[:]...)
}

// WithTrust returns an environment whose processes trust the [Authority.Files] in dir. It replaces what names another
// authority, because that one has signed no certificate of the proxies.
func WithTrust(env []string, dir string) []string {
	const javaOptions = "JAVA_TOOL_OPTIONS"
	pemVariables := []string{"SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "HTTPLIB2_CA_CERTS", "AWS_CA_BUNDLE", "DENO_CERT", "PGSSLROOTCERT"}
	var trusting []string
	ownJavaOptions := ""
	for _, entry := range env {
		if name, value, _ := strings.Cut(entry, "="); name == javaOptions {
			ownJavaOptions = value + " "
		} else if !slices.Contains(pemVariables, name) {
			trusting = append(trusting, entry)
		}
	}
	for _, name := range pemVariables {
		trusting = append(trusting, name+"="+path.Join(dir, PEMFile))
	}
	const property = "-Djavax.net.ssl.trustStore"
	options := []string{property + `="` + path.Join(dir, JavaStoreFile) + `"`, property + "Type=JKS", property + "Password=" + javaStorePassword}
	return append(trusting, javaOptions+"="+ownJavaOptions+strings.Join(options, " "))
}
