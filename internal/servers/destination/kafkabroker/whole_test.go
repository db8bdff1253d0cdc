//go:build whole

package kafkabroker

import "testing"

// The second restart finds the broker running, and has to kill it first.
func TestRestartOfARunningBroker(t *testing.T) {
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
	testCrash(t, b, 2)
}
