package diagnosis

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/targets"
)

var (
	formPattern   = regexp.MustCompile(`^[\w.%\[\]-]+=[^\s&=][^\s&]*(&[\w.%\[\]-]+=[^\s&]*)*$`)
	base64Pattern = regexp.MustCompile(`^[A-Za-z0-9+/]{16,}={0,2}$`)
)

// SuggestFormat says how to set event.format for a body. The body is as far as the format could decode a message.
// The result is empty if the body needs no further decoding.
func SuggestFormat(f targets.Format, body []byte) string {
	const schemaKeys = "avro: FILE.avsc, or protobuf: FILE.proto"
	const registryHeaderBytes = 5
	hasRegistryHeader := len(body) > registryHeaderBytes && body[0] == 0 && body[1] == 0 // no registry has 16 million schemas
	isGzip := bytes.HasPrefix(body, []byte("\x1f\x8b"))
	switch {
	case isGzip && !f.Gzip:
		return "the body begins as gzip does: add gzip: true to event.format"
	case hasRegistryHeader && !f.Registry && (f.HasSchema() || body[registryHeaderBytes] == '{'):
		return "the body begins as the schema registry's header does: add registry: true to event.format"
	case hasRegistryHeader && !f.Registry:
		return "the body begins as the schema registry's header does: add registry: true to event.format, and the schema: " + schemaKeys
	case !f.Base64 && isBase64(body):
		return "the body looks like Base64: add base64: true to event.format"
	case f == targets.Format{} && formPattern.Match(body):
		return "the body looks like an HTML form: write event.format: form"
	case !isBinary(body):
		return ""
	case isGzip:
		return "make the publisher send complete gzip data within the limit, or let the rules read headers"
	case f.HasSchema():
		return "event.format must describe what the publisher writes; event.when can exclude other messages by a header or the topic"
	}
	return "the body is binary: name its schema in event.format (" + schemaKeys + "), or let the rules read headers"
}

// isBase64 does not take a long word or a hexadecimal id for Base64: the bytes must look like the start of a document.
func isBase64(body []byte) bool {
	if !base64Pattern.Match(body) {
		return false
	}
	start, _ := base64.RawStdEncoding.DecodeString(string(body[:16])) // the pattern has checked these characters
	return bytes.HasSuffix(body, []byte("=")) || bytes.IndexByte([]byte("{\x00\x08\n\x1f"), start[0]) >= 0
}

// isBinary looks only at the start, because a sample may end inside a character.
func isBinary(body []byte) bool {
	const inspectedBytes = 256
	for i, r := range string(body[:min(len(body), inspectedBytes+utf8.UTFMax)]) {
		if i < inspectedBytes && (r == utf8.RuneError || r < ' ' && r != '\n' && r != '\r' && r != '\t') {
			return true
		}
	}
	return false
}
