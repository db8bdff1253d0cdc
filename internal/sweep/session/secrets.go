package session

import (
	"cmp"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

// ShareSecrets gives all runs one set. A secret that a request shows is then masked in all that the command writes later.
func (s *Session) ShareSecrets(known *secret.Set) { s.secrets = known }

// SecretsOf returns the set for a run of the target. Without [Session.ShareSecrets], each run has its own.
func (s *Session) SecretsOf(target manifest.Target) *secret.Set {
	known := cmp.Or(s.secrets, &secret.Set{})
	manifest.CollectSecrets(known, target)
	return known
}
