package server

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Resource is a database or stream that the harness created on an external server.
type Resource struct {
	URL  string `json:"url"`
	Name string `json:"name"`
}

// CleanupFuncFor wraps a function that drops a resource, so that the guard process can call it as a cleanup task. The
// wrapper refuses to drop anything whose name does not begin with [NamePrefix].
func CleanupFuncFor(drop func(context.Context, Resource) error) proc.CleanupFunc {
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

// RegisterCleanup registers a task that the guard process runs if the harness is killed. It does nothing if g is nil.
// The caller must call release when nothing is left to clean up.
func RegisterCleanup(g *proc.Guard, kind, arg string) (release func(), err error) {
	if g == nil {
		return func() {}, nil
	}
	return g.RegisterCleanup(kind, arg)
}
