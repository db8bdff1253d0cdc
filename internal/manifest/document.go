package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/goccy/go-yaml"
)

// ErrSecondDocument is the error of a file with more than one document.
var ErrSecondDocument = errors.New("it has a second document behind ---")

// Document reads another YAML file of a user's with the bounds of a manifest. An unknown key is an error.
func Document(text []byte, into any, options ...yaml.DecodeOption) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the YAML library gave up, as it does at a tag (!) in the place of a list")
		}
	}()
	if line, _, deep := TooDeep(text); deep {
		return fmt.Errorf("line %d: lists and mappings are in each other more than %d deep", line, Deepest)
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
