package postgres

import (
	"strings"
	"testing"
	"time"
)

func TestTheLongestTimeoutOfATransactionCounts(t *testing.T) {
	for assignments, want := range map[string]time.Duration{
		"statement_timeout=1h": 0, "idle_in_transaction_session_timeout=0": 0, "idle_in_transaction_session_timeout=60000": time.Minute,
		"transaction_timeout=1.5 min,idle_in_transaction_session_timeout=45s": 90 * time.Second,
	} {
		if got := longestTransactionTimeout(strings.Split(assignments, ",")); got != want {
			t.Errorf("%s gives %v, want %v", assignments, got, want)
		}
	}
}
