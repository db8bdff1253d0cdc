package fieldrule

import (
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"compress/zlib"
	"encoding/base64"
	"io"
	"strings"
)

// This file removes the wrappings that show by themselves what they are, so that a path needs no setting to go through them.

const (
	// maxPackedBytes limits a value, and all that is unpacked from it.
	maxPackedBytes = 8 << 20
	maxWrappings   = 4
)

// unpacker counts what it has unpacked, because one small message may hold many values that each grow to the limit.
type unpacker struct{ byteCount int }

// unpack returns the document inside Base64, compression or binary data, or nil if there is none. The result hasJSON is false if
// the document has only the words of binary data.
func (u *unpacker) unpack(data []byte) (document any, hasJSON bool) {
	for depth := 0; depth <= maxWrappings && max(len(data), u.byteCount) <= maxPackedBytes; depth++ {
		inner, isWrapped := unwrap(data)
		if u.byteCount += len(inner); isWrapped {
			data = inner
			continue
		}
		if depth == 0 && !isBinary(data) {
			break
		}
		if document, isJSON := parseContainer(string(data)); isJSON {
			return document, true
		}
		if lines := parseJSONLines(data); lines != nil {
			return lines, true
		}
		return searchBytes(data)
	}
	return nil, false
}

// unwrap removes one wrapping. It reads at most one byte beyond the limit.
func unwrap(data []byte) (inner []byte, isWrapped bool) {
	if inner, isBase64 := fromBase64(data); isBase64 {
		return inner, true
	}
	var r io.Reader
	var err error
	switch packed := bytes.NewReader(data); {
	case bytes.HasPrefix(data, []byte("\x1f\x8b")):
		r, err = gzip.NewReader(packed)
	case bytes.HasPrefix(data, []byte("\x78")):
		r, err = zlib.NewReader(packed)
	case bytes.HasPrefix(data, []byte("BZh")):
		r = bzip2.NewReader(packed)
	default:
		return nil, false
	}
	if err == nil {
		inner, err = io.ReadAll(io.LimitReader(r, maxPackedBytes+1))
	}
	return inner, err == nil
}

// fromBase64 leaves a text in one case alone, because a UUID and most other ids are valid Base64 too.
func fromBase64(data []byte) (inner []byte, isBase64 bool) {
	const minLength = 8
	text := string(bytes.TrimSpace(data))
	if len(text) < minLength || text == strings.ToLower(text) || text == strings.ToUpper(text) {
		return nil, false
	}
	inner, err := DecodeBase64(data)
	return inner, err == nil
}

// DecodeBase64 takes both alphabets, with or without padding.
func DecodeBase64(data []byte) ([]byte, error) {
	text := strings.TrimRight(strings.TrimSpace(string(data)), "=")
	if strings.ContainsAny(text, "-_") {
		return base64.RawURLEncoding.DecodeString(text)
	}
	return base64.RawStdEncoding.DecodeString(text)
}
