package payload

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"unicode"
	"unicode/utf8"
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
		return uuidAsText([16]byte(data))
	}
	return base64.StdEncoding.EncodeToString(data)
}

func uuidAsText(id [16]byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// floatAsJSON returns a text for the numbers that JSON lacks.
func floatAsJSON[F float32 | float64](number F) any {
	if math.IsNaN(float64(number)) || math.IsInf(float64(number), 0) {
		return fmt.Sprint(number)
	}
	return number
}
