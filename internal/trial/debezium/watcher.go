package debezium

import (
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/connector"
)

// maxFailureRunes limits the reason of a failure, which a history stores and a report prints.
const maxFailureRunes = 600

// TaskWatcher reads a relay's log in the harness's process, and remembers why the connector's task has failed. It is
// safe for concurrent use. A nil TaskWatcher sees nothing.
type TaskWatcher struct {
	mu      sync.Mutex
	failure string
}

// Before returns a function that reads a line of the log, and then passes it to next. The function next may be nil.
func (w *TaskWatcher) Before(next func(line string)) func(line string) {
	if w == nil {
		return next
	}
	return func(line string) {
		w.mu.Lock()
		if reason, hasFailed := strings.CutPrefix(line, connector.FailedLine+": "); hasFailed {
			runes := []rune(strings.TrimSpace(reason))
			w.failure = string(runes[:min(len(runes), maxFailureRunes)])
		} else if strings.HasPrefix(line, connector.StreamingLine) { // a rebalance has started the task again
			w.failure = ""
		}
		w.mu.Unlock()
		if next != nil {
			next(line)
		}
	}
}

// TakeFailure returns the reason of the failure, or "" if the task runs. It forgets the reason, because the next
// process starts the task again.
func (w *TaskWatcher) TakeFailure() (reason string) {
	if w == nil {
		return ""
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	reason, w.failure = w.failure, ""
	return reason
}
