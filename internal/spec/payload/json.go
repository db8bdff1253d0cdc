package payload

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"unicode"
	"unicode/utf8"
	"uuid"
)

// marshal keeps characters such as < as they are, for the rules that match the whole body.
func marshal(document any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(document)
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), err
}

// bytesAsText spells a binary field so that a rule can use it. Such a field often holds a JSON document or a UUID.
func bytesAsText(data []byte) string {
	isUnprintable := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\r' && r != '\t' }
	switch {
	case utf8.Valid(data) && !bytes.ContainsFunc(data, isUnprintable):
		return string(data)
	case len(data) == 16:
		return uuid.UUID(data).String()
	}
	return base64.StdEncoding.EncodeToString(data)
}

// floatAsJSON returns a text for the numbers that JSON lacks.
func floatAsJSON[F float32 | float64](number F) any {
	if math.IsNaN(float64(number)) || math.IsInf(float64(number), 0) {
		return fmt.Sprint(number)
	}
	return number
}
