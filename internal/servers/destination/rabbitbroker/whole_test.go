//go:build whole

package rabbitbroker

import "testing"

// Stale counters would show only in some rounds, so this test runs many.
func TestNumbersStayLive(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	b, err := Start(t.Context(), options(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	testLive(t, b, 100)
}
