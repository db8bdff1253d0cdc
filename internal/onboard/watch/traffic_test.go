package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
)

func TestOnlyTheCodeOfAnErrorShowsAMissingTable(t *testing.T) {
	for text, want := range map[string]bool{
		`42P01: relation "orders" does not exist`:              true,
		`ERROR: schema "shop" does not exist (SQLSTATE 3F000)`: true,
		`22P02: invalid input syntax for type uuid: "A3F0001"`: false,
	} {
		var seen traffic
		if seen.noteError(text); (seen.missingTableError != "") != want {
			t.Errorf("%s: want a missing table to be %v", text, want)
		}
	}
}

func TestOnlyTheServicesOwnDeliveryShowsAQueue(t *testing.T) {
	for program, want := range map[string]bool{"app": true, "consumer": false} {
		seen := traffic{deliveriesByProgram: map[string][]infer.Delivery{program: {{}}}}
		if seen.hasDelivery() != want {
			t.Errorf("%s: want %t", program, want)
		}
	}
}
