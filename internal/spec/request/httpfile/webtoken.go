package httpfile

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"
)

// isUselessWebToken reports whether a header has a JSON Web Token that is cut short or has expired. Many services refuse
// such a token even on a route that needs none.
func isUselessWebToken(header string) bool {
	_, token, hasToken := strings.Cut(header, " eyJ")
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return hasToken
	}
	var claims struct{ Exp int64 }
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return true
	}
	return claims.Exp != 0 && claims.Exp < time.Now().Unix()
}
