package natswire

import (
	"testing"
	"time"
)

// The server answers in the same way whether it has created a stream or has found it with the same settings.
func TestOnlyANewStreamHasATimeOfCreation(t *testing.T) {
	for body, want := range map[string]bool{
		`{"created":"2030-01-02T12:00:00Z","ts":"2030-01-02T12:00:00.002Z","did_create":true}`: true,
		`{"created":"2030-01-02T11:00:00Z","ts":"2030-01-02T12:00:00.002Z","did_create":true}`: false,
		`{"created":"2030-01-02T12:00:00Z"}`:                                                   false,
		`{"error":{"code":400,"err_code":10065,"description":"subjects overlap"}}`:             false,
	} {
		p := pendingRequest{label: createStreamLabel, target: requestTarget{stream: "ORDERS", askedAt: time.Now().Add(-time.Second)}}
		if got := destinationsIn(p, parseJetStreamReply([]byte(body), "")); len(got) != 1 || got[0].CreatedAt.IsZero() == want {
			t.Errorf("%s: got %+v", body, got)
		}
	}
}
