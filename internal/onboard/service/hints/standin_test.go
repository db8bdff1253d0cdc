package hints

import "testing"

func TestANumberOrANameGetsNoStandIn(t *testing.T) {
	example, own := Origin{File: ".env.example", IsExample: true}, Origin{File: ".env"}
	for s, isKept := range map[Setting]bool{
		{Name: "LEADER_KEY", Value: "815", Origin: example}:          true,
		{Name: "LEADER_KEY", Value: "815", Origin: own}:              false,
		{Name: "RELAY_LOCK_KEY", Value: "815", Origin: own}:          true,
		{Name: "JOBS_KEY", Value: "shop:jobs", Origin: example}:      true,
		{Name: "JOBS_KEY", Value: "change-me", Origin: example}:      false,
		{Name: "CACHE_KEY", Value: "q8Zr71LkW0pX3v", Origin: own}:    false,
		{Name: "SIGNING_KEY", Value: "development", Origin: example}: false,
		{Name: "SMTP_PASSWORD", Value: "123456", Origin: example}:    false,
	} {
		if s.IsPlain() != isKept {
			t.Errorf("%+v becomes %s", s, s.PublicValue())
		}
	}
}
