package session

import (
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// watchedSchema is the result of the schema step of a target that is being watched. The target's next starts and the run that
// follows begin from it, as further jobs of one run do.
type watchedSchema struct {
	inputs string
	result *trial.SharedSchema
}

// forTarget returns w if the target has the same schema step, and otherwise a step that has yet to run.
func (w watchedSchema) forTarget(t targets.Target) watchedSchema {
	t = t.WithDefaults()
	parts := []any{t.Dir, t.Build, t.Schema, t.SchemaSQL, t.Database, t.Postgres, t.Isolate, t.Services, t.HasBuiltinConsumer()}
	if t.Schema.ByApp {
		parts = append(parts, t.Name, t.App.Process, t.Broker)
	}
	inputs, err := json.Marshal(parts)
	if err == nil && string(inputs) == w.inputs {
		return w
	}
	return watchedSchema{string(inputs), &trial.SharedSchema{}}
}
