package httpfile

import (
	"encoding/base64"
	"testing"
)

func TestAPastedTokenStaysUntilItExpires(t *testing.T) {
	for claims, want := range map[string]bool{`{"exp":1}`: true, `{"exp":99999999999}`: false, `{}`: false, `{"ex`: true} {
		if got := isUselessWebToken("Bearer eyJa." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c"); got != want {
			t.Errorf("%s: got %v", claims, got)
		}
	}
}
