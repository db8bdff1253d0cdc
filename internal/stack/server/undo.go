package server

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/proc"
)

// Resource is a database or stream that the harness created on an external server.
type Resource struct {
	URL  string `json:"url"`
	Name string `json:"name"`
}

// Undoer adapts a function that drops a resource to the guard. The result refuses to drop anything whose name does
// not begin with [NamePrefix].
func Undoer(drop func(context.Context, Resource) error) proc.Undoer {
	return func(ctx context.Context, arg string) error {
		var t Resource
		if err := json.Unmarshal([]byte(arg), &t); err != nil {
			return fmt.Errorf("read what to undo: %w", err)
		}
		if !strings.HasPrefix(t.Name, NamePrefix) {
			return fmt.Errorf("refuse to drop %q: outboxtest did not create it", t.Name)
		}
		return drop(ctx, t)
	}
}

// RegisterUndo registers a cleanup task with the guard, if there is a guard. The caller calls release when nothing
// is left to clean up.
func RegisterUndo(g *proc.Guard, kind, arg string) (release func(), err error) {
	if g == nil {
		return func() {}, nil
	}
	return g.Undo(kind, arg)
}
