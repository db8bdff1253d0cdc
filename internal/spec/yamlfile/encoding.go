package yamlfile

import (
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ToUTF8 converts a text that starts with a byte order mark to plain UTF-8. Editors and shells on
// Windows write that mark in UTF-8 and UTF-16 files. A text without the mark is unchanged.
func ToUTF8(raw []byte) []byte {
	text, _, err := transform.Bytes(unicode.BOMOverride(encoding.Nop.NewDecoder()), raw)
	if err != nil {
		return raw
	}
	return text
}

// NewUTF8Reader is [ToUTF8] for a file of any size.
func NewUTF8Reader(raw io.Reader) io.Reader {
	return transform.NewReader(raw, unicode.BOMOverride(encoding.Nop.NewDecoder()))
}
