// Package docs embeds the documentation files that the command writes to disk. It is not offered to other modules.
package docs

import (
	"bytes"
	_ "embed"
)

//go:embed manifest.schema.json
var manifestSchema []byte

// ManifestSchema is the JSON schema of a manifest, for editors.
func ManifestSchema() []byte { return bytes.Clone(manifestSchema) }
