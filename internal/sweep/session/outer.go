package session

import (
	"context"
	"errors"
	"os"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
)

// RunInOuter is [outer.Run] with an engine and a guard of its own.
func RunInOuter(ctx context.Context, engineOptions engine.Options, o outer.Options) (status int, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	_, env := (&Session{}).RoleCommand(roles.Guard)
	if o.Guard, err = proc.StartGuard(ctx, self, env); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, o.Guard.Close()) }()
	engineOptions.RunID, engineOptions.Guard = randomID(), o.Guard
	if o.Engine, err = engine.Connect(ctx, engineOptions); err != nil {
		return 0, outer.StartError{Err: err}
	}
	defer func() { err = errors.Join(err, o.Engine.Close()) }()
	return outer.Run(ctx, o)
}
