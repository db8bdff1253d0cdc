package watch

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

// CollectSecrets adds the secrets of the draft, of the given requests and of the folder to [Init.Secrets].
func (in *Init) CollectSecrets() {
	t := manifest.Target{Manifest: in.Draft.Manifest, Dir: in.dir}
	t.App.Place = slices.Concat(t.App.Place, in.list)
	for _, g := range in.requests {
		t.App.Place = append(t.App.Place, g.Request)
	}
	manifest.CollectSecrets(in.Secrets, t)
}

// shareSecrets tells a target the secrets of the requests that it lacks, and takes those of its resolved settings.
func (in *Init) shareSecrets(t *manifest.Target) {
	in.CollectSecrets()
	manifest.CollectSecrets(in.Secrets, *t)
	t.Secrets = in.Secrets.Forms()
}

// PublicDraft returns the draft as it may be committed, and puts its secrets into the store. Loading the manifest undoes
// that exactly, so a value that is taken for a secret by mistake changes no verdict. The arguments are those of init.
func (in *Init) PublicDraft(store secret.Store, arguments []string) draft.Draft {
	in.CollectSecrets()
	// A secret is also replaced where nothing names it, as in the statement that inserts an API key.
	private := &secret.Set{}
	secret.Rewrite(in.Draft.Manifest, func(at secret.Place, text string) string {
		private.AddSpans(text, in.ownersSecretsAt(at, text, arguments))
		return text
	})
	manifest.CollectSecretsOfFolders(private, manifest.Target{Manifest: in.Draft.Manifest, Dir: in.dir})
	d := secret.Masked(in.Secrets, in.Draft)
	d.Manifest = secret.Rewrite(in.Draft.Manifest, func(at secret.Place, text string) string {
		spans := slices.Concat(in.ownersSecretsAt(at, text, arguments), private.Find(text))
		return secret.Replace(text, spans, func(name, value string) string { return store.Put(name, secret.Unescape(value)) })
	})
	return d
}

// ownersSecretsAt leaves out the values that init has made up, or has taken from the examples of an OpenAPI document.
func (in *Init) ownersSecretsAt(at secret.Place, text string, arguments []string) []secret.Span {
	spans, _ := manifest.SecretsAt(at, text)
	switch at.Field {
	case "Env":
		if !slices.ContainsFunc(arguments, func(word string) bool { return strings.Contains(word, at.Key+"=") }) {
			return nil
		}
	case "Headers": // a document may give the header of its API key any name
		return append(spans, in.Secrets.Find(text)...)
	case "HTTP", "Body":
		if slices.Contains([]string{"Requests", "App", "Operations"}, at.Section) && len(in.Plan.Requests) > 0 {
			return nil
		}
	}
	return spans
}
