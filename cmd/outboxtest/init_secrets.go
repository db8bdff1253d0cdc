package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

// saveDraft writes the secrets of the draft into the private file, and the rest into the manifest.
func (c *initCommand) saveDraft(path string) error {
	dir := filepath.Dir(path)
	stored, err := secret.ReadStore(os.DirFS(dir))
	if err != nil {
		return exit.BadInput("%v", err)
	}
	inUse := secretsOfOtherManifests(path, stored)
	public := c.service.PublicDraft(inUse, c.givenWords)
	text := public.Render(c.manifestFileName)
	var variables []string
	for _, r := range secret.References(string(text)) {
		variables = append(variables, secret.VariablePrefix+r.Name)
	}
	if len(variables) > 0 {
		maps.Copy(stored, inUse)
		if err := saveSecrets(dir, stored); err != nil {
			return exit.BadInput("store the secrets: %v", err)
		}
		slices.Sort(variables)
		c.printOnce("secrets", fmt.Sprintf("stored in %s, which .gitignore lists; in CI, set each of its lines as an environment variable: %s",
			filepath.Join(dir, secret.File), strings.Join(slices.Compact(variables), ", ")))
	}
	return c.saveManifest(path, text)
}

// withReferences returns a text, or a list or a map of such values, with a reference to the store in place of each known secret.
func withReferences(value any, known *secret.Set, store secret.Store) any {
	inText := func(text string) string { return secret.Replace(text, known.Find(text), store.Put) }
	switch v := reflect.ValueOf(value); v.Kind() {
	case reflect.Slice:
		items := []any{}
		for _, item := range v.Seq2() {
			items = append(items, withReferences(item.Interface(), known, store))
		}
		return items
	case reflect.Map:
		entries := map[string]any{}
		for key, element := range v.Seq2() {
			entries[inText(key.String())] = withReferences(element.Interface(), known, store)
		}
		return entries
	default:
		return inText(v.String())
	}
}

// secretsOfOtherManifests returns the stored values that a new manifest at path must not replace.
func secretsOfOtherManifests(path string, stored secret.Store) secret.Store {
	inUse, dir := secret.Store{}, os.DirFS(filepath.Dir(path))
	names, _ := fs.Glob(dir, "*.y*ml") // the pattern is valid
	recordings, _ := fs.Glob(dir, "*"+recordingSuffix)
	for _, name := range append(names, recordings...) {
		if name == filepath.Base(path) || len(stored) == 0 {
			continue
		}
		text, _ := fs.ReadFile(dir, name) // an unreadable file is nobody's manifest
		for _, r := range secret.References(string(text)) {
			if value, isStored := stored[r.Name]; isStored {
				inUse[r.Name] = value
			}
		}
	}
	return inUse
}

// saveSecrets makes git ignore the file before it exists. A temporary file is private from its first byte.
func saveSecrets(dir string, store secret.Store) error {
	if err := ignoreInGit(dir, secret.File); err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, secret.File+".*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }() // it is gone after a success
	_, err = file.Write(store.Format())
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), filepath.Join(dir, secret.File))
}

func ignoreInGit(dir, name string) error {
	path, line := filepath.Join(dir, ".gitignore"), name+"\n"
	old, _ := os.ReadFile(path) // opening it reports any error that matters
	if slices.Contains(strings.FieldsFunc(string(old), func(r rune) bool { return r == '\r' || r == '\n' }), name) {
		return nil
	}
	if len(old) > 0 && old[len(old)-1] != '\n' {
		line = "\n" + line
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(line)
	return errors.Join(err, file.Close())
}

// withoutSecrets returns an argument of init with the word SECRET in place of each secret, for a command that may end up in a log.
func withoutSecrets(argument string) string {
	return secret.Replace(argument, secret.InText(argument), func(_, _ string) string { return "SECRET" })
}

// maskSecretsFromNowOn hides those of the arguments and of the folder in all output, and those that init finds later.
func (c *initCommand) maskSecretsFromNowOn() {
	c.service.Secrets = &c.app.secrets
	for _, word := range c.givenWords {
		c.app.secrets.AddSpans(word, secret.InText(word))
	}
	c.service.CollectSecrets()
}
