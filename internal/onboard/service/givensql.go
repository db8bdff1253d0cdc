package service

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// parseSchema reads one --schema. It adds to the SQL files of an earlier one.
func (svc *Service) parseSchema(text string) error {
	schema := &svc.Draft.Manifest.Schema
	if !svc.IsGiven(Schema.Key()) || text == "none" {
		*schema, svc.leftOutMigrations = manifest.Schema{}, nil
	}
	leftOut, err := addToSchema(schema, manifest.Folder(svc.Dir), text)
	svc.leftOutMigrations, svc.ownEnvByRole[string(Schema)] = append(svc.leftOutMigrations, leftOut...), schema.Env
	return err
}

// addToSchema adds what the text of a --schema says, and returns the migrations that it has left out.
func addToSchema(schema *manifest.Schema, folder fs.FS, text string) (leftOut []string, _ error) {
	found, err := findSQLFiles(folder, text)
	switch {
	case err != nil || text == "none":
	case len(schema.Run) > 0 || schema.ByApp || schema.ByConsumer:
		err = errors.New("only SQL files can come before another --schema: join two commands with &&, or load rows with --setup")
	case text == "by app":
		schema.ByApp = true
	case text == "by consumer":
		schema.ByConsumer = true
	case len(found.Files) > 0:
		schema.Files, leftOut = append(schema.Files, found.Files...), found.LeftOut
	default:
		schema.Run, schema.Env, err = request.SplitCommand(text)
	}
	return leftOut, err
}

// parseSetup returns the steps of one --setup, which is SQL, SQL files, or a request.
func (svc *Service) parseSetup(text string) (steps []manifest.SetupStep, _ error) {
	folder := manifest.Folder(svc.Dir)
	if sql, isSQL := strings.CutPrefix(text, "sql "); isSQL {
		return []manifest.SetupStep{{SQL: sql}}, nil
	}
	found, err := findSQLFiles(folder, text)
	if err != nil {
		return nil, err
	}
	if len(found.Files) == 0 {
		parsed, err := svc.parseRequest(text)
		return []manifest.SetupStep{{Request: parsed.Request, Port: parsed.Port}}, err
	}
	for _, file := range found.Files {
		sql, err := readSetupFile(yamlfile.ResolvePath(svc.Dir, file))
		if err != nil {
			return nil, err
		}
		steps = append(steps, manifest.SetupStep{SQL: manifest.Escape(string(sql))})
	}
	return steps, nil
}

func readSetupFile(path string) ([]byte, error) {
	file, err := dumpfile.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // nothing was written
	sql, err := io.ReadAll(file)
	if sqlfile.IsArchive(sql) {
		return nil, errors.New("it is an archive of pg_dump: give it with --schema")
	}
	return sql, err
}

var sqlFileNamePattern = lazyregexp.New(`(?i)\.(sql(\.(gz|bz2|xz|zst|lz4|zip|gpg))?|dump|backup)$`)

// findSQLFiles returns the files of a text whose words are all SQL files, patterns for them, or folders with them.
// For any other text it returns no file.
func findSQLFiles(folder fs.FS, text string) (all hints.Migrations, err error) {
	for _, word := range request.SplitPaths(text) {
		isSQL := sqlFileNamePattern.MatchString(word)
		if isSQL && !strings.ContainsAny(word, "*?[") || isDump(folder, word) {
			all.Files = append(all.Files, word) // the manifest reports a missing file
			continue
		}
		found := hints.FindMigrations(folder, word)
		switch info, statErr := fs.Stat(folder, word); {
		case len(found.Files) > 0:
			all.Files, all.LeftOut = append(all.Files, found.Files...), append(all.LeftOut, found.LeftOut...)
		case isSQL:
			err = fmt.Errorf("no SQL file in the service's folder matches %s", word)
		case statErr == nil && info.IsDir() && strings.Contains(word, "/"): // a bare word may also name a program
			err = fmt.Errorf("the folder %s has no SQL file to apply: give the command that runs its migrations", word)
		default:
			return hints.Migrations{}, nil
		}
	}
	return all, err
}

// isDump goes by the content, because dumps have all kinds of names. A script or a Java archive is a command, whatever it holds.
func isDump(folder fs.FS, name string) bool {
	dir, isOnDisk := folder.(manifest.Folder)
	if !isOnDisk || slices.Contains([]string{".sh", ".jar", ".pyz"}, path.Ext(name)) {
		return false
	}
	_, isDump := dumpfile.Inspect(yamlfile.ResolvePath(string(dir), name))
	return isDump
}

var missingSchemaPattern = lazyregexp.New(`schema ("[^"]+") does not exist|no schema has been selected to create in`)

// FixForMissingSchema returns the fix if an error says that a PostgreSQL schema is missing, and otherwise "". An operator
// often creates that schema, so no migration does.
func FixForMissingSchema(errorText string) string {
	match := missingSchemaPattern.FindStringSubmatch(errorText)
	if match == nil {
		return ""
	}
	return fmt.Sprintf("put CREATE SCHEMA %s; into an SQL file, and give that file as the first --schema", cmp.Or(match[1], "NAME"))
}
