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
)

// containerTrustDir is where a container has the authority's certificate.
const containerTrustDir = "/outboxtest-tls"

// prepareTLS makes the authority, if the manifest asks for TLS.
func (l *Launcher) prepareTLS() (err error) {
	if !l.Target.TLS {
		return nil
	}
	if l.authority, err = authority.New(); err != nil {
		return err
	}
	l.trustDir = filepath.Join(l.ConfigFilesDir, "tls-"+rand.Text()[:8]) // the job of another target may share that folder
	return instanceFiles{dir: l.trustDir, contentByPath: l.authority.Files()}.write()
}

// NewBoard returns a board whose proxies offer TLS if the manifest asks for it.
func (l *Launcher) NewBoard(o wire.Options) *wire.Board {
	if l.authority != nil {
		o.IssueCertificate = l.authority.Issue
	}
	return wire.New(o)
}

// provideTrustFiles returns where a process finds the authority's certificate. The container and the image may be nil.
func (l *Launcher) provideTrustFiles(c *container, image *imageProcess) manifest.TrustFiles {
	if l.authority == nil {
		return manifest.TrustFiles{}
	}
	dir := l.trustDir
	if c != nil {
		dir, c.trustFiles = containerTrustDir, instanceFiles{dir: containerTrustDir, contentByPath: l.authority.Files()}
	}
	if image != nil {
		dir = containerTrustDir
		image.addFiles(instanceFiles{dir: dir, contentByPath: l.authority.Files()})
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
func (l *Launcher) migrationCodec(database string) wire.Protocol {
	if !l.Target.TLS {
		return nil
	}
	return func() frame.Conversation { return l.Engine().NewCodec(database) }
}

// tlsOffer returns the value of [isolate.Routes.OfferTLS].
func (s *isolation) tlsOffer() func(*net.TCPConn, string) isolate.TLSClient {
	if !s.launcher.Target.TLS {
		return nil
	}
	return func(client *net.TCPConn, host string) isolate.TLSClient { return s.board.OfferTLS(client, host) }
}

// withTLSAdvice gives a fix to the error of a program that makes the schema. It has no history, so only its log can tell.
func (l *Launcher) withTLSAdvice(err error) error {
	if failed, ok := errors.AsType[*TargetError](err); ok && failed.Mend == "" {
		failed.Mend = diagnosis.AdviceForLoggedTLSError(failed.Cause, l.Target.TLS)
	}
	return err
}
