package isolate

import "testing"

func TestTelemetryIsNoMissedDestination(t *testing.T) {
	for a, want := range map[Attempt]bool{
		{Port: 8080, Protocol: ProtocolHTTP}:                     true,
		{Port: 4318, Protocol: ProtocolHTTP}:                     false,
		{Port: 8080, Protocol: ProtocolHTTP, LedTo: LedToBroker}: false,
	} {
		if got := MayMissDestination(a); got != want {
			t.Errorf("%+v: got %t", a, got)
		}
	}
}
