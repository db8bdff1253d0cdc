package route

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// jobLibraryOf goes by the envelope or the key, which each library names in its own way. It returns "" for any other message.
func jobLibraryOf(m Message) history.JobLibrary {
	switch {
	case m.Header["task"] != nil && m.Header["lang"] != nil:
		return history.Celery
	case strings.HasPrefix(m.Topic, "bull:"):
		return history.BullMQ
	case m.Topic == "rq", strings.HasPrefix(m.Topic, "rq:"):
		return history.RQ
	case strings.HasPrefix(m.Topic, "asynq:"):
		return history.Asynq
	}
	return ""
}

// JobLibrary returns the library of all messages for which a consumer owes something, or else "".
func (r *Route) JobLibrary() history.JobLibrary {
	var libraries []history.JobLibrary
	for _, o := range r.Outputs {
		for _, effectsByType := range r.Effects {
			if len(effectsByType[o.Type]) > 0 {
				libraries = lists.AppendNew(libraries, o.jobLibrary)
			}
		}
	}
	if len(libraries) != 1 {
		return ""
	}
	return libraries[0]
}
