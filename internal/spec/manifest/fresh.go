package manifest

import (
	"crypto/sha256"
	"math/big"
	"strings"
)

// Fresh is the template function fresh. It returns a text of the same shape for each token, so that a check of its format or a
// column's width still fits: a digit stays a digit, a letter keeps its case, and a mail address its domain.
func Fresh(token, like string) string {
	const enoughDigits = 6
	text, domain, isAddress := strings.Cut(like, "@")
	alphabets := []string{"0123456789", "abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"}
	digits := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, text)
	if len(digits) >= enoughDigits || len(digits) > 0 && strings.Contains(text, "-") { // the letters may be a fixed prefix, as in ORD-1001
		alphabets = alphabets[:1]
	}
	// The tokens count up, so no two get the same text before all have been used. The offset keeps them away from recorded neighbours.
	digest := sha256.Sum256([]byte(like))
	step, _ := new(big.Int).SetString(Number(token), 10)
	step.Add(step, new(big.Int).SetBytes(digest[:]))
	out, digit := []byte(text), new(big.Int)
	for i := len(out) - 1; i >= 0; i-- {
		for _, alphabet := range alphabets {
			if i == 0 && out[i] != '0' {
				alphabet = strings.TrimPrefix(alphabet, "0") // the text may be a number
			}
			if strings.IndexByte(alphabet, text[i]) >= 0 {
				step.DivMod(step, big.NewInt(int64(len(alphabet))), digit)
				out[i] = alphabet[digit.Int64()]
			}
		}
	}
	if isAddress {
		return string(out) + "@" + domain
	}
	return string(out)
}
