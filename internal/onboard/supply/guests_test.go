package supply

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestABlurredGuestIsWatchedAgainWithTheSameSettings(t *testing.T) {
	in, found := preparedInit(t, true, nil), watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.Applied}, BlurredGuest: "consumer"}
	for start, want := range []bool{true, true, false} {
		if why, err := in.adapt(t.Context(), &found); err != nil || strings.Contains(why, "at the same time") != want {
			t.Errorf("after start %d the reason is %q (%v)", start+1, why, err)
		}
	}
}
