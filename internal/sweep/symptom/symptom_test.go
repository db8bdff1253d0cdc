package symptom

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
)

func TestAStreamConflictComesBeforeOtherAdvice(t *testing.T) {
	exit := &trial.TargetError{Stage: trial.StageExit, Instance: "relay.0", Mend: "offer TLS"}
	for serverError, want := range map[string]string{"10065": "your service creates its own stream", "": exit.Mend} {
		reply := &history.Wire{Link: "relay.0/broker", What: history.WireReply, Label: "api stream.create", Error: serverError}
		fix := Failure(exit, []history.Event{{Kind: history.KindWire, Wire: reply}}).Fix
		if !strings.HasPrefix(fix, want) || !strings.HasSuffix(fix, exit.Mend) {
			t.Errorf("after the error %q, the fix is %q; want %q first", serverError, fix, want)
		}
	}
}
