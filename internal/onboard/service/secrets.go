package service

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

// CollectSecrets adds the secrets of the draft, of the given requests and of the folder to [Service.Secrets].
func (svc *Service) CollectSecrets() {
	t := manifest.Target{Manifest: svc.Draft.Manifest, Dir: svc.Dir}
	t.App.Place = slices.Concat(t.App.Place, svc.List)
	for _, p := range svc.typed {
		t.App.Place = append(t.App.Place, p.Request)
	}
	manifest.CollectSecrets(svc.Secrets, t)
}

// shareSecrets tells a target the secrets of the requests that it lacks, and takes those of its resolved settings.
func (svc *Service) shareSecrets(t *manifest.Target) {
	svc.CollectSecrets()
	manifest.CollectSecrets(svc.Secrets, *t)
	t.Secrets = svc.Secrets.Forms()
}

// PublicDraft returns the draft as it may be committed, and puts its secrets into the store. Loading the manifest undoes
// that exactly, so a value that is taken for a secret by mistake changes no verdict. The arguments are those of init.
func (svc *Service) PublicDraft(store secret.Store, arguments []string) draft.Draft {
	svc.CollectSecrets()
	// A secret is also replaced where nothing names it, as in the statement that inserts an API key.
	private := &secret.Set{}
	secret.Rewrite(svc.Draft.Manifest, func(at secret.Place, text string) string {
		private.AddSpans(text, svc.ownersSecretsAt(at, text, arguments))
		return text
	})
	manifest.CollectSecretsOfFolders(private, manifest.Target{Manifest: svc.Draft.Manifest, Dir: svc.Dir})
	d := secret.Masked(svc.Secrets, svc.Draft)
	d.Manifest = secret.Rewrite(svc.Draft.Manifest, func(at secret.Place, text string) string {
		spans := slices.Concat(svc.ownersSecretsAt(at, text, arguments), private.Find(text))
		return secret.Replace(text, spans, func(name, value string) string { return store.Put(name, secret.Unescape(value)) })
	})
	return d
}

// ownersSecretsAt leaves out the values that init has made up, or has taken from the examples of an OpenAPI document.
func (svc *Service) ownersSecretsAt(at secret.Place, text string, arguments []string) []secret.Span {
	spans, _ := manifest.SecretsAt(at, text)
	switch at.Field {
	case "Env":
		if !slices.ContainsFunc(arguments, func(word string) bool { return strings.Contains(word, at.Key+"=") }) {
			return nil
		}
	case "Headers": // a document may give the header of its API key any name
		return append(spans, svc.Secrets.Find(text)...)
	case "HTTP", "Body":
		if slices.Contains([]string{"Requests", "App"}, at.Section) && len(svc.Plan.Requests) > 0 {
			return nil
		}
	}
	return spans
}
