package isolate

import "testing"

func TestOnlyAMakersOwnHostIsTelemetry(t *testing.T) {
	for host, want := range map[string]bool{"config.liquibase.com": true, "notliquibase.com": false, "hooks.example": false} {
		if got := IsTelemetry(Attempt{Host: host, Port: 443}); got != want {
			t.Errorf("%s is telemetry: %v", host, got)
		}
	}
}
