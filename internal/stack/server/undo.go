package server

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/proc"
)

// Thing is something of ours on a server given by URL.
type Thing struct {
	URL  string `json:"url"`
	Name string `json:"name"`
}

// Undoer adapts a function that drops a resource to the guard. The result refuses to
// drop anything whose name does not begin with [Prefix].
func Undoer(drop func(context.Context, Thing) error) proc.Undoer {
	return func(ctx context.Context, arg string) error {
		var t Thing
		if err := json.Unmarshal([]byte(arg), &t); err != nil {
			return fmt.Errorf("read what to undo: %w", err)
		}
		if !strings.HasPrefix(t.Name, Prefix) {
			return fmt.Errorf("refuse to drop %q: it is not ours", t.Name)
		}
		return drop(ctx, t)
	}
}

// Undo registers with the guard, if there is one. The caller releases it when
// there is nothing left to undo.
func Undo(g *proc.Guard, kind, arg string) (release func(), err error) {
	if g == nil {
		return func() {}, nil
	}
	return g.Undo(kind, arg)
}
