package manifest

import (
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 is a file's text without the byte order mark with which editors and shells on Windows begin
// UTF-8 and UTF-16. A text without one stays as it is.
func UTF8(saved []byte) []byte {
	text, _, err := transform.Bytes(unicode.BOMOverride(encoding.Nop.NewDecoder()), saved)
	if err != nil {
		return saved
	}
	return text
}
