package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// parseSchema reads one --schema. It adds to the SQL files of an earlier one.
func (in *Init) parseSchema(text string) error {
	schema := &in.Draft.Manifest.Schema
	if !in.isGiven[Schema.Key()] || text == "none" {
		*schema = manifest.Schema{}
	}
	files, err := findSQLFiles(manifest.Folder(in.dir), text)
	switch {
	case err != nil || text == "none":
	case len(schema.Run) > 0 || schema.ByApp:
		err = errors.New("only SQL files can come before another --schema: join two commands with &&, or load rows with --setup")
	case text == "by app":
		schema.ByApp = true
	case len(files) > 0:
		schema.Files = append(schema.Files, files...)
	default:
		schema.Run, schema.Env, err = request.SplitCommand(text)
	}
	in.ownEnvByRole[string(Schema)] = schema.Env
	return err
}

// parseSetup returns the steps of one --setup, which is SQL, SQL files, or a request.
func parseSetup(folder fs.FS, text string) (steps []manifest.SetupStep, _ error) {
	if sql, isSQL := strings.CutPrefix(text, "sql "); isSQL {
		return []manifest.SetupStep{{SQL: sql}}, nil
	}
	files, err := findSQLFiles(folder, text)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		parsed, err := request.Parse(text)
		return []manifest.SetupStep{{Request: parsed.Request}}, err
	}
	for _, file := range files {
		sql, err := fs.ReadFile(folder, file)
		if err != nil {
			return nil, err
		}
		steps = append(steps, manifest.SetupStep{SQL: manifest.Escape(string(yamlfile.ToUTF8(sql)))})
	}
	return steps, nil
}

// findSQLFiles returns the files of a text whose words are all SQL files, patterns for them, or folders with them.
// For any other text it returns no file.
func findSQLFiles(folder fs.FS, text string) (files []string, err error) {
	for _, word := range request.SplitPaths(text) {
		found := hints.SQLFiles(folder, word)
		switch isSQL := strings.HasSuffix(strings.ToLower(word), ".sql"); {
		case isSQL && !strings.ContainsAny(word, "*?["):
			files = append(files, word) // the manifest reports a missing file
		case len(found) > 0:
			files = append(files, found...)
		case isSQL:
			err = fmt.Errorf("no SQL file in the service's folder matches %s", word)
		default:
			return nil, nil
		}
	}
	return files, err
}
