package authority

import (
	"crypto/x509"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

func newAuthority(t *testing.T) *Authority {
	t.Helper()
	a, err := New()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestACertificateHoldsForItsHostsItsRunAndAnyClock(t *testing.T) {
	own := newAuthority(t)
	issued, err := own.Issue("", "api.example.com", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		trusted *Authority
		host    string
		skipped time.Duration
		isValid bool
	}{{own, "api.example.com", 0, true}, {own, "127.0.0.1", math.MaxInt64, true}, {own, "example.com", 0, false}, {newAuthority(t), "127.0.0.1", 0, false}} {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(c.trusted.Files()[PEMFile]))
		if _, err := issued.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: c.host, CurrentTime: time.Now().Add(c.skipped)}); (err == nil) != c.isValid {
			t.Errorf("%s after %v: %v", c.host, c.skipped, err)
		}
	}
}

func TestTrustReplacesOtherAuthoritiesAndKeepsTheRest(t *testing.T) {
	env := WithTrust([]string{"A=b", "SSL_CERT_FILE=/production.pem", "JAVA_TOOL_OPTIONS=-Xint", "JAVA_TOOL_OPTIONS=-Xmx1g"}, "/a b")
	if !slices.Equal(env[:2], []string{"A=b", "SSL_CERT_FILE=/a b/ca.pem"}) || !strings.HasPrefix(env[len(env)-1], `JAVA_TOOL_OPTIONS=-Xmx1g -Djavax.net.ssl.trustStore="/a b/ca.jks"`) {
		t.Errorf("the environment is %q", env)
	}
}
