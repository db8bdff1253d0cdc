package main

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/docs"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/properties"
)

// manifestPath returns the path where init will write the manifest. It returns an error if that file exists and
// --force is not set.
func (c *initCommand) manifestPath(folder string) (string, error) {
	info, err := os.Stat(folder)
	switch ext := filepath.Ext(c.manifestFileName); {
	case errors.Is(err, fs.ErrNotExist):
		return "", exit.BadInput("there is no folder %s", folder)
	case err != nil:
		return "", exit.BadInput("read the folder: %v", err)
	case !info.IsDir():
		return "", exit.BadInput("%s is a file: name the service's folder", folder)
	case c.manifestFileName != filepath.Base(c.manifestFileName) || c.manifestFileName == "." || c.manifestFileName == "..":
		return "", exit.BadInput("--file %s: give a name without a folder: the manifest must be in the service's folder, because its paths are relative", c.manifestFileName)
	case ext != ".yaml" && ext != ".yml":
		return "", exit.BadInput("--file %s: the name must end with .yaml", c.manifestFileName)
	}
	path := filepath.Join(folder, c.manifestFileName)
	info, err = os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return "", exit.BadInput("--file %s: %s is a folder; give another name", c.manifestFileName, path)
	case err == nil && !c.overwriteManifest:
		return "", exit.BadInput("%s already exists: give --force to overwrite it, or --file with another name; --update adds the new routes", path)
	case err == nil && c.former == nil: // an attempt that starts over may have replaced the recording already
		c.former = readFormerManifest(path)
	}
	return path, nil
}

func folderName(folder string) string {
	if absolute, err := filepath.Abs(folder); err == nil {
		return filepath.Base(absolute)
	}
	return folder
}

// saveManifest writes the manifest, and the JSON schema that the manifest's first line refers to.
func (c *initCommand) saveManifest(path string, text []byte) error {
	schemaPath := filepath.Join(filepath.Dir(path), draft.SchemaFile)
	schemaNote := ", and " + draft.SchemaFile + " beside it for editors"
	old, err := os.ReadFile(schemaPath)
	switch {
	case err == nil && bytes.Equal(old, docs.ManifestSchema()):
	case err == nil && !c.overwriteManifest:
		schemaNote = "; " + draft.SchemaFile + " exists in another version: --force overwrites it"
	default:
		if err := atomicfile.WriteBytes(schemaPath, docs.ManifestSchema()); err != nil {
			return exit.BadInput("write the schema for editors: %v", err)
		}
	}
	if err := atomicfile.WriteBytes(path, text); err != nil {
		return exit.BadInput("write the manifest: %v", err)
	}
	c.printOnce("wrote", path+schemaNote)
	return nil
}

// keepLogs copies the logs of a failed start out of the session's folder. An error here must not hide why the start failed.
func (c *initCommand) keepLogs(from, to string) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), atomicfile.CopyTexts(to, from, c.app.secrets.Mask)); err != nil {
		c.linePrinter.printLabeledLine("logs", "the logs of the processes could not be kept: %v", err)
		return
	}
	c.linePrinter.printLineToPaste("logs", to)
}

// writeUnseenManifest writes only what the flags and the folder say.
func (c *initCommand) writeUnseenManifest(path string) (properties.Verdict, error) {
	c.service.Prepare(false)
	c.service.TakeListUnseen()
	if _, err := c.writeManifest(path); err != nil {
		return "", err
	}
	c.linePrinter.printLineToPaste("next", c.serverFlags.nextCommand("doctor", path))
	return properties.Pass, nil
}

// printOnce is for the lines about the manifest, which is written after the recording and again with its routes.
func (c *initCommand) printOnce(label, text string) {
	if !slices.Contains(c.printedOnce, label+text) {
		c.printedOnce = append(c.printedOnce, label+text)
		c.linePrinter.printLabeledLine(label, "%s", text)
	}
}
