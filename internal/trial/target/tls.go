package target

import (
	"crypto/rand"
	"errors"
	"net"
	"path"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/authority"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/targets"
)

// containerTrustDir is where a container has the authority's certificate.
const containerTrustDir = "/outboxtest-tls"

// trust is the authority of a job's proxies, with the folder of its certificate. It is nil unless the manifest asks for TLS.
type trust struct {
	authority *authority.Authority
	dir       string
}

func newTrust(t targets.Target, jobDir string) (*trust, error) {
	if !t.TLS {
		return nil, nil
	}
	issuer, err := authority.New()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(jobDir, "tls-"+rand.Text()[:8]) // the job of another target may share that folder
	return &trust{issuer, dir}, instanceFiles{dir: dir, contentByPath: issuer.Files()}.write()
}

// NewBoard returns a board whose proxies offer TLS if the manifest asks for it.
func (l *Launcher) NewBoard(o wire.Options) *wire.Board {
	if l.trust != nil {
		o.IssueCertificate = l.trust.authority.Issue
	}
	return wire.New(o)
}

// provideFiles returns where a process finds the authority's certificate. The container and the image may be nil.
func (t *trust) provideFiles(c *container, image *imageProcess) manifest.TrustFiles {
	if t == nil {
		return manifest.TrustFiles{}
	}
	dir := t.dir
	if c != nil {
		dir, c.trustFiles = containerTrustDir, instanceFiles{dir: containerTrustDir, contentByPath: t.authority.Files()}
	}
	if image != nil {
		dir = containerTrustDir
		image.addFiles(instanceFiles{dir: dir, contentByPath: t.authority.Files()})
	}
	return manifest.TrustFiles{CAFile: path.Join(dir, authority.PEMFile), TrustStore: path.Join(dir, authority.JavaStoreFile)}
}

func withTrust(env []string, files manifest.TrustFiles) []string {
	if files.CAFile == "" {
		return env
	}
	return authority.WithTrust(env, path.Dir(files.CAFile))
}

// migrationCodec returns nil unless the proxy has to know the protocol, to offer TLS in it.
func (step *schemaStep) migrationCodec(database string) wire.Protocol {
	if !step.launcher.Target.TLS {
		return nil
	}
	return func() frame.Conversation { return step.launcher.Engine().NewCodec(database) }
}

// tlsOffer returns the value of [isolate.Routes.OfferTLS].
func (s *isolation) tlsOffer() func(*net.TCPConn, string) isolate.TLSClient {
	if !s.launcher.Target.TLS {
		return nil
	}
	return func(client *net.TCPConn, host string) isolate.TLSClient { return s.board.OfferTLS(client, host) }
}

// withTLSAdvice gives a fix to the error of a program that makes the schema. It has no history, so only its log can tell.
func (step *schemaStep) withTLSAdvice(err error) error {
	if failed, ok := errors.AsType[*TargetError](err); ok && failed.Mend == "" {
		failed.Mend = diagnosis.AdviceForLoggedTLSError(failed.Cause, step.launcher.Target.TLS)
	}
	return err
}
