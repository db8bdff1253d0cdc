// Package polling offers the reference outbox: a small correct one, to try the harness
// on before there is a target of your own.
//
// Its app writes the order and its event in one transaction, its relay polls the outbox
// and marks what the broker has acknowledged, and its consumer records an event's id in
// the transaction of the effect.
package polling

import (
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/targets"
)

// Target is the reference outbox, whose three roles are Go functions.
func Target() targets.Target { return polling.Target() }
