package hints_test

import (
	"encoding/base64"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
)

func TestAKeyThatIsStillToFillInGetsBase64(t *testing.T) {
	for _, c := range []struct {
		name, example string
		wantBytes     int
	}{{"ENCRYPTION_KEY", "", 32}, {"JWT_SECRET", "<make one>", 64}, {"ENCRYPTION_KEY", "exactly 32 characters, as needed", 0}} {
		value := hints.Setting{Name: c.name, Value: c.example}.PublicValue()
		if key, _ := base64.StdEncoding.DecodeString(value); len(key) != c.wantBytes {
			t.Errorf("%s=%s becomes %q, want a key of %d bytes", c.name, c.example, value, c.wantBytes)
		}
	}
}
