package databases

import (
	"testing"
	"time"
)

func TestTheLongestTimeoutOfATransactionCounts(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"statement_timeout=1h": 0, "idle_in_transaction_session_timeout=0": 0, "show idle_in_transaction_session_timeout": 0,
		"transaction_timeout=1.5 min\nidle_in_transaction_session_timeout=45s":           90 * time.Second,
		"user\x00u\x00idle_in_transaction_session_timeout\x0060000\x00database\x00d\x00": time.Minute,
		"options\x00-c idle_in_transaction_session_timeout=2000 -c search_path=s\x00":    2 * time.Second,
		"SET LOCAL IDLE_IN_TRANSACTION_SESSION_TIMEOUT TO '30s'":                         30 * time.Second,
		"select set_config('idle_in_transaction_session_timeout', '2min', false)":        2 * time.Minute,
		"select set_config('idle_in_transaction_session_timeout', $1, false)":            unseenTransactionTimeout,
	} {
		if got := LongestTransactionTimeout([]byte(text)); got != want {
			t.Errorf("%q gives %v, want %v", text, got, want)
		}
	}
}
