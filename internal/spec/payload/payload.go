// Package payload decodes the bodies of messages that are not plain JSON: Base64, gzip, Avro, Protobuf and HTML forms.
// The last three become JSON, so that field rules and all other readers know only one format.
package payload

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// MaxBytes is the size of the largest body that is decoded, both as it was published and after unpacking.
const MaxBytes = 8 << 20

// NewEventReader compiles the rules, and reads the schema that their format names.
func NewEventReader(ctx context.Context, rules manifest.EventRules) (*manifest.EventReader, error) {
	reader, err := manifest.CompileEvent(rules)
	if err != nil || rules.Format == (manifest.Format{}) {
		return reader, err
	}
	all, err := layersOf(ctx, rules.Format)
	if err != nil {
		return nil, err
	}
	reader.DecodeBody = all.decode
	return reader, nil
}

// A layer is one encoding of a body.
type layer struct {
	name   string
	decode func(data []byte) ([]byte, error)
}

// layers lists the encodings of a body from the outside in.
type layers []layer

func layersOf(ctx context.Context, f manifest.Format) (all layers, err error) {
	if f.Base64 {
		all = append(all, layer{"Base64", fieldrule.DecodeBase64})
	}
	if f.Gzip {
		all = append(all, layer{"gzip", gunzip})
	}
	if f.Registry && f.Protobuf == "" { // for Protobuf, the header also says which message follows
		all = append(all, layer{"a message of the schema registry", cutRegistryHeader})
	}
	switch {
	case f.Avro != "":
		schemas, err := readAvroSchemas(f.Avro, f.Message)
		if err != nil {
			return nil, fmt.Errorf("event.format.avro: %w", err)
		}
		all = append(all, layer{"Avro", schemas.toJSON})
	case f.Protobuf != "":
		schema, err := readProtobufSchema(ctx, f)
		if err != nil {
			return nil, fmt.Errorf("event.format.protobuf: %w", err)
		}
		all = append(all, layer{"Protobuf", schema.toJSON})
	case f.Form:
		all = append(all, layer{"a form", formToJSON})
	}
	return all, nil
}

// decode removes all layers. With an error it returns the layer that could not be read, and the error shows its first bytes.
func (all layers) decode(data []byte) ([]byte, error) {
	for _, l := range all {
		inner, err := l.decodeWithinLimit(data)
		if err != nil {
			const shownBytes = 24
			return data, fmt.Errorf("the body cannot be read as %s: %w; it begins %+q", l.name, err, data[:min(len(data), shownBytes)])
		}
		data = inner
	}
	return data, nil
}

func (l layer) decodeWithinLimit(data []byte) ([]byte, error) {
	if len(data) > MaxBytes {
		return nil, fmt.Errorf("it has %d bytes, and the limit is %d MiB", len(data), MaxBytes>>20)
	}
	return l.decode(data)
}

// gunzip leaves a body alone that is not compressed, because many publishers compress only the large ones.
func gunzip(data []byte) ([]byte, error) {
	if !bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		return data, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	unpacked, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if len(unpacked) > MaxBytes {
		return nil, fmt.Errorf("it unpacks to more than the limit of %d MiB", MaxBytes>>20)
	}
	return unpacked, err
}

// cutRegistryHeader drops a zero byte and the four bytes of the schema's id.
func cutRegistryHeader(data []byte) ([]byte, error) {
	const headerBytes = 5
	if len(data) < headerBytes || data[0] != 0 {
		return nil, errors.New("it lacks the registry's header, which is a zero byte and the schema's id")
	}
	return data[headerBytes:], nil
}

// formToJSON makes an array of the values of a name that is repeated.
func formToJSON(data []byte) ([]byte, error) {
	if len(data) > 0 && (!bytes.Contains(data, []byte("=")) || data[0] == '{' || data[0] == '[') {
		return nil, errors.New("it is no list of names and values")
	}
	form, err := url.ParseQuery(string(data))
	if err != nil {
		return nil, err
	}
	object := make(map[string]any, len(form))
	for name, values := range form {
		if object[name] = values; len(values) == 1 {
			object[name] = values[0]
		}
	}
	return marshal(object)
}
