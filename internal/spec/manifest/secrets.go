package manifest

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

// resolveSecrets puts its value in place of each {{.Secret.NAME}}. An empty variable counts as missing, because CI sets one
// for a secret that it does not have.
func resolveSecrets(t *Target, dir fs.FS, f *problemList) {
	stored := sync.OnceValue(func() secret.Store {
		if dir == nil {
			return nil
		}
		store, err := secret.ReadStore(dir)
		if err != nil {
			f.add("", "%v", err)
		}
		return store
	})
	var missing []string
	valueOf := func(name, _ string) string {
		value := os.Getenv(secret.VariablePrefix + name)
		if value == "" {
			value = stored()[name]
		}
		if value == "" {
			missing = append(missing, name)
		}
		t.Secrets = append(t.Secrets, value)
		return Escape(cmp.Or(value, "missing"))
	}
	t.Manifest = secret.Rewrite(t.Manifest, func(_ secret.Place, text string) string {
		return secret.Replace(text, secret.References(text), valueOf)
	})
	slices.Sort(missing)
	for _, name := range slices.Compact(missing) {
		f.add("", "{{.Secret.%s}} has no value; set the environment variable %[2]s, or write %[2]s=value into the file %s",
			name, secret.VariablePrefix+name, filepath.Join(filepath.Dir(t.Ref), secret.File))
	}
}

// SecretsAt finds the secrets in one text of a manifest. The second result is false for a key that only names things.
func SecretsAt(at secret.Place, text string) (_ []secret.Span, mayHaveSecrets bool) {
	switch at.Field {
	case "Env", "Arguments":
		return secret.InSetting(at.Key, text), true
	case "Headers":
		return secret.InHeader(at.Key, text), true
	case "Run", "Start":
		return secret.InArgument(at.Key, text), true
	case "HTTP", "Get", "Body", "SQL", "Files":
		return secret.InText(text), true
	}
	return nil, false
}

// SecretsOf returns the known secrets of a target.
func SecretsOf(t Target) *secret.Set {
	known := &secret.Set{}
	CollectSecrets(known, t)
	return known
}

// CollectSecrets adds those of the target's manifest, of the environment, and of the .env files that its processes may load.
func CollectSecrets(known *secret.Set, t Target) {
	for _, value := range t.Secrets {
		known.Add("", value)
	}
	known.AddInherited(os.Environ())
	secret.Rewrite(t.Manifest, func(at secret.Place, text string) string {
		spans, _ := SecretsAt(at, text)
		known.AddSpans(text, spans)
		return text
	})
	CollectSecretsOfFolders(known, t)
}

// CollectSecretsOfFolders adds the secrets of the .env files. It then drops all that are also a name in the target.
func CollectSecretsOfFolders(known *secret.Set, t Target) {
	names, folders := []string{t.Dir, t.Ref}, []string{t.Dir}
	secret.Rewrite(t.Manifest, func(at secret.Place, text string) string {
		if _, mayHaveSecrets := SecretsAt(at, ""); !mayHaveSecrets || at.Field == "Env" && secret.IsPlainName(at.Key) {
			names = append(names, text)
		}
		if at.Field == "Dir" {
			folders = append(folders, t.CommandDir(Command{Dir: text}))
		}
		return text
	})
	slices.Sort(folders)
	for _, dir := range slices.Compact(folders) {
		known.AddSettingsFiles(dir)
	}
	allNames := strings.Join(names, "\n")
	known.DropNames(func(name string) bool { return strings.Contains(allNames, name) || hasTable(t.SchemaSQL, name) })
}

// hasTable looks for the name before a list of columns, because the rows of a dump may have real secrets.
func hasTable(schemas []string, name string) bool {
	return slices.ContainsFunc(schemas, func(sql string) bool {
		return slices.ContainsFunc([]string{"(", " (", `" (`, "` ("}, func(after string) bool { return strings.Contains(sql, name+after) })
	})
}
