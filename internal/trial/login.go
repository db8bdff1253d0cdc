package trial

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// LoginChoice holds the method by which PostgreSQL asks the target for its password. The jobs of a run share one
// choice. PostgreSQL can offer only one method, and a client does not say beforehand which one it accepts. So a run
// begins with MD5, which is fast and which old drivers know, and changes to SCRAM if a client refuses MD5.
type LoginChoice struct {
	needsSCRAM atomic.Bool
	// isSettled is true after the run's first trial. Later on, a client may hang up because of a fault.
	isSettled atomic.Bool
}

// applyLoginChoice tells the server the run's choice. It reports whether the server may still have to change to SCRAM.
func (j *Job) applyLoginChoice(ctx context.Context) (mayChange bool, err error) {
	db, needsSCRAM := j.launcher.Stack.Database, j.login.needsSCRAM.Load()
	chooser, ok := db.(database.LoginChooser)
	if !ok || !db.IsManaged() {
		return false, nil
	}
	return !needsSCRAM, chooser.RequireSCRAM(ctx, needsSCRAM)
}

// prepareTarget creates the target's images and schema. A program that creates the schema uses no proxy, so only its
// output can show that it requires SCRAM.
func (j *Job) prepareTarget(ctx context.Context) error {
	mayChange, err := j.applyLoginChoice(ctx)
	if err != nil {
		return err
	}
	err = j.launcher.Prepare(ctx)
	if err == nil {
		err = j.createSchemasByConsumers(ctx)
	}
	if e, ok := errors.AsType[*TargetError](err); ok && mayChange && strings.Contains(strings.ToLower(e.Log), "scram") {
		j.login.needsSCRAM.Store(true)
		return j.prepareTarget(ctx)
	}
	return err
}

// executeWithAcceptedLogin executes a trial. If a client refuses MD5 in the run's first trial, that trial is
// abandoned at once, and a new one is executed with SCRAM.
func (j *Job) executeWithAcceptedLogin(ctx context.Context, newTrial func() *trial) (Outcome, error) {
	mayChange, err := j.applyLoginChoice(ctx)
	if err != nil {
		return Outcome{}, err
	}
	t := newTrial()
	if !mayChange || j.login.isSettled.Load() {
		return j.executeWithBearableSteps(ctx, t, newTrial)
	}
	attempt, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	t.loginWatcher = &loginWatcher{onRefusal: func() { cancel(errMD5Refused) }, hasLoggedIn: map[faults.Link]bool{}}
	out, err := j.executeWithBearableSteps(attempt, t, newTrial)
	if errors.Is(context.Cause(attempt), errMD5Refused) {
		j.login.needsSCRAM.Store(true)
		return j.executeWithAcceptedLogin(ctx, newTrial)
	}
	j.login.isSettled.Store(true)
	return out, err
}

var errMD5Refused = errors.New("a client refused to log in with MD5")

// loginWatcher notices a client that hangs up when PostgreSQL asks for an MD5 password. A nil watcher does nothing.
// The proxies call it under their lock.
type loginWatcher struct {
	onRefusal   func()
	hasLoggedIn map[faults.Link]bool
	hangUpCount int
}

func (w *loginWatcher) observe(o wire.Observation) {
	// A process that has logged in before may just have been stopped, unless it keeps hanging up with a second driver.
	const maxChanceHangUps = 2
	switch {
	case w == nil:
	case o.Kind == wire.Reply && label.KindOf(o.Label) == label.KindConnect:
		w.hasLoggedIn[o.Link] = true
	case o.Kind == wire.Close && strings.Contains(o.Event.Error, "MD5"):
		if w.hangUpCount++; !w.hasLoggedIn[o.Link] || w.hangUpCount > maxChanceHangUps {
			w.onRefusal()
		}
	}
}
