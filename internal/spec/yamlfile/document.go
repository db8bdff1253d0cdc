package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"
)

// ErrSecondDocument means that a file has more than one document.
var ErrSecondDocument = errors.New("the file has a second document after ---")

// Unmarshal decodes a file that has one document, and stops at the first mistake. An unknown key is a mistake.
func Unmarshal(text []byte, into any, options ...yaml.DecodeOption) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the YAML library gave up; this happens when a tag (!) is used in place of a list")
		}
	}()
	if line, _, deep := TooDeep(text); deep {
		return fmt.Errorf("line %d: "+tooDeepMessageFormat, line, MaxDepth)
	}
	if at, err := CheckWidth(text); err != nil {
		return fmt.Errorf("line %d: %w", at.Line, err)
	}
	documents := yaml.NewDecoder(bytes.NewReader(text), append(options, yaml.Strict())...)
	if err := documents.Decode(into); err != nil && !errors.Is(err, io.EOF) {
		return errors.New(strings.TrimSpace(yaml.FormatError(err, false, true)))
	}
	var second any
	if err := documents.Decode(&second); !errors.Is(err, io.EOF) && (err != nil || second != nil) {
		return ErrSecondDocument
	}
	return nil
}

// ResolvePath joins dir and a relative name. An absolute name is returned unchanged.
func ResolvePath(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}
