package manifest

import (
	"github.com/goccy/go-yaml"

	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// UTF8 forwards to [yamlfile.ToUTF8].
func UTF8(raw []byte) []byte { return yamlfile.ToUTF8(raw) }

// Document forwards to [yamlfile.Unmarshal].
func Document(text []byte, into any, options ...yaml.DecodeOption) error {
	return yamlfile.Unmarshal(text, into, options...)
}
