package smtpwire

import (
	"bytes"
	"encoding/base64"
	"io"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// RecipientsHeader is the header that [ParseMail] adds. It lists all recipients of the envelope, also the blind copies.
const RecipientsHeader = "Envelope-To"

// maxPartDepth limits how deep the search for the text goes into parts of parts.
const maxPartDepth = 8

// ParseMail returns a mail as field rules read it: its first recipient, its decoded headers, and its decoded text. It
// returns as much as it can read of a malformed or truncated mail.
func ParseMail(recipients []string, content []byte) *frame.Message {
	header, text := textproto.MIMEHeader{}, content
	if parsed, err := mail.ReadMessage(bytes.NewReader(content)); err == nil {
		header = textproto.MIMEHeader(parsed.Header)
		text, _ = findText(header, parsed.Body, 0)
	}
	// The names and numbers that rules look for are ASCII, so a text in an unknown character set is still of use.
	words := mime.WordDecoder{CharsetReader: func(_ string, input io.Reader) (io.Reader, error) { return input, nil }}
	for _, values := range header {
		for i, value := range values {
			if decoded, err := words.DecodeHeader(value); err == nil {
				values[i] = decoded
			}
		}
	}
	m := &frame.Message{Header: header, Data: bytes.TrimRight(bytes.ReplaceAll(text, []byte(lineEnd), []byte("\n")), "\n")}
	if len(recipients) > 0 {
		m.Subject, m.Key, header[RecipientsHeader] = recipients[0], recipients[0], slices.Clone(recipients)
	}
	return m
}

// textRank says how well a part serves as the text of its mail.
type textRank int

const (
	rankNone textRank = iota
	rankOther
	rankHTML
	rankPlain
)

// findText returns the first part of the best rank.
func findText(header textproto.MIMEHeader, body io.Reader, depth int) (text []byte, rank textRank) {
	mediaType, parameters, _ := mime.ParseMediaType(header.Get("Content-Type")) // without a type, a part is plain text
	if strings.HasPrefix(mediaType, "multipart/") && depth < maxPartDepth {
		for parts := multipart.NewReader(body, parameters["boundary"]); rank < rankPlain; {
			part, err := parts.NextRawPart()
			if err != nil {
				break
			}
			if inner, innerRank := findText(part.Header, part, depth+1); innerRank > rank {
				text, rank = inner, innerRank
			}
		}
		return text, rank
	}
	text = decodeText(body, header.Get("Content-Transfer-Encoding"), parameters["charset"])
	switch {
	case len(bytes.TrimSpace(text)) == 0:
		return nil, rankNone
	case strings.HasPrefix(strings.ToLower(header.Get("Content-Disposition")), "attachment"):
		return text, rankOther
	case mediaType == "" || mediaType == "text/plain":
		return text, rankPlain
	case mediaType == "text/html":
		return text, rankHTML
	}
	return text, rankOther
}

func decodeText(body io.Reader, encoding, charset string) []byte {
	switch strings.ToLower(encoding) {
	case "base64":
		body = base64.NewDecoder(base64.StdEncoding, body)
	case "quoted-printable":
		body = quotedprintable.NewReader(body)
	}
	text, _ := io.ReadAll(body) // what comes before a mistake is still of use
	if !strings.EqualFold(charset, "iso-8859-1") {
		return text
	}
	runes := make([]rune, len(text))
	for i, b := range text {
		runes[i] = rune(b)
	}
	return []byte(string(runes))
}
