// Package authority is the certificate authority of a run. Its keys exist only in this process's memory, and only the
// processes that get its environment trust it.
package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// maxKeptCertificates bounds the memory for a target that calls ever new hosts.
const maxKeptCertificates = 1024

// Authority issues certificates for servers. It is safe for concurrent use.
type Authority struct {
	root *tls.Certificate

	mu            sync.Mutex
	issuedByHosts map[string]*tls.Certificate
}

// New returns an authority with a new key.
func New() (*Authority, error) {
	root, err := sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "outboxtest " + rand.Text()[:8]}, KeyUsage: x509.KeyUsageCertSign, IsCA: true, MaxPathLenZero: true,
	}, nil)
	if err != nil {
		return nil, fmt.Errorf("make the run's certificate authority: %w", err)
	}
	return &Authority{root: root, issuedByHosts: map[string]*tls.Certificate{}}, nil
}

// Issue returns a certificate for host names and IP addresses. It ignores those that are empty.
func (a *Authority) Issue(hosts ...string) (*tls.Certificate, error) {
	hosts = slices.Compact(slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return host == "" }))
	list := strings.Join(hosts, ", ")
	a.mu.Lock()
	defer a.mu.Unlock()
	if known := a.issuedByHosts[list]; known != nil {
		return known, nil
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "outboxtest proxy"}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	issued, err := sign(template, a.root)
	if err != nil {
		return nil, fmt.Errorf("issue a certificate for %q: %w", list, err)
	}
	if len(a.issuedByHosts) < maxKeptCertificates {
		a.issuedByHosts[list] = issued
	}
	return issued, nil
}

// sign gives the template a new key. Without an issuer, that key signs the certificate itself.
func sign(template *x509.Certificate, issuer *tls.Certificate) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	// The target's clock is ahead by a time.Duration, which is less than this. The key's life is what limits the trust.
	const validYears = 300
	template.NotBefore, template.NotAfter = time.Now().AddDate(-1, 0, 0), time.Now().AddDate(validYears, 0, 0)
	template.BasicConstraintsValid = true
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}
