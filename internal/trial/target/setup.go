package target

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// setupStepTimeout limits one setup step, which may be a command that starts a JVM on a busy machine.
const setupStepTimeout = 2 * time.Minute

// RunSetup runs the steps in order, and stops at the first one that fails. The first app must be ready, unless all steps
// are SQL. Steps that have succeeded in this trial are
// not run again.
func (g *Group) RunSetup(ctx context.Context, steps []targets.SetupStep, db database.Database) error {
	app := g.Get(faults.App.Instance(0))
	for i := g.setupStepsDone; i < len(steps); i++ {
		err := g.runSetupStep(ctx, app, steps[i], db)
		if failed, ok := errors.AsType[*TargetError](err); ok && ctx.Err() == nil {
			if failed.Instance != "" {
				failed.What = failed.Instance + " " + failed.What
			}
			failed.Stage, failed.Instance, failed.What = StageSetup, "", fmt.Sprintf("setup step %d of %d failed: %s", i+1, len(steps), failed.What)
			return failed
		} else if err != nil {
			return errors.Join(ctx.Err(), err)
		}
		g.setupStepsDone++
	}
	return nil
}

func (g *Group) runSetupStep(ctx context.Context, app *Instance, step targets.SetupStep, db database.Database) error {
	ctx, cancel := context.WithTimeout(ctx, setupStepTimeout)
	defer cancel()
	if step.SQL != "" {
		_, err := g.RunSetupSQL(ctx, app, step, db)
		return err
	}
	switch a := g.SendSetupStep(ctx, app, step); {
	case a.TargetError == nil:
		return nil
	case ctx.Err() != nil:
		return app.NewError(StageSetup, fmt.Sprintf("did not finish %s within %v", step.Name(), setupStepTimeout), "")
	default:
		return a.TargetError
	}
}

// toRecipientOf turns an exchange with the app into one with the process that the step names.
func (e exchange) toRecipientOf(step targets.SetupStep) exchange {
	if step.Role == "" && step.Port == 0 {
		return e
	}
	g := e.instance.group
	if name, isService := strings.CutPrefix(step.Role, manifest.ServiceKey("")); isService {
		addressByName, err := g.services.addressesFor(nil)
		e.addresses.Port = addressByName[name].Port
		e.dial = func(ctx context.Context) (net.Conn, error) {
			if err != nil {
				return nil, err
			}
			return (&net.Dialer{}).DialContext(ctx, "tcp", addressByName[name].Addr)
		}
		return e
	}
	if step.Role != "" {
		e.instance = g.Get(faults.Role(step.Role).Instance(0))
	}
	if e.addresses.Port = e.instance.Addresses.Port; step.Port != 0 {
		e.addresses.Port = strconv.Itoa(step.Port)
	}
	e.dial = func(ctx context.Context) (net.Conn, error) { return e.instance.dialPort(ctx, step.Port) }
	return e
}

// awaitListener waits for a port that no readiness rule covers: a consumer may subscribe before it listens. If the port
// stays closed, the request reports that.
func (e exchange) awaitListener(ctx context.Context) {
	const minPatience, interval = 30 * time.Second, 50 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, max(e.instance.ReadyTimeout, minPatience))
	defer cancel()
	for e.instance.Status().IsRunning {
		if conn, err := e.dial(ctx); err == nil {
			_ = conn.Close() // nothing was sent on it
			return
		}
		if wait.Sleep(ctx, interval) != nil {
			return
		}
	}
}

// RunSetupSQL runs a step on a connection of its own, so that its settings and its open transaction end with it.
// It returns the first row of the result as JSON.
func (g *Group) RunSetupSQL(ctx context.Context, app *Instance, step targets.SetupStep, db database.Database) (firstRow []byte, _ error) {
	addresses := manifest.WithSharedBroker(app.Addresses)
	addresses.Saved = g.SetupValues()
	sql, expandErr := manifest.Expand(step.SQL, addresses)
	reader, compileErr := manifest.CompileSave(step.Request)
	if err := errors.Join(expandErr, compileErr); err != nil {
		return nil, &TargetError{What: err.Error()}
	}
	session, err := db.OpenSession(ctx)
	if err != nil {
		return nil, fmt.Errorf("connect to the database for a setup step: %w", err)
	}
	defer session.Close()
	row, err := session.Run(ctx, sql)
	switch _, isRefused := errors.AsType[*database.RefusedError](err); {
	case errors.Is(err, database.ErrOpenTransaction):
		return nil, &TargetError{What: "its sql leaves a transaction open", Mend: "end it with COMMIT"}
	case isRefused || err != nil && ctx.Err() != nil:
		return nil, &TargetError{What: maskSecrets(err.Error(), app.Spec.Secrets), Mend: "correct its sql: " + g.Database.Client + " must be able to run it after the schema"}
	case err != nil:
		return nil, fmt.Errorf("run the SQL of a setup step: %w", err)
	}
	firstRow, _ = json.Marshal(row) // a map of strings is always valid
	saved, err := reader.Read(nil, firstRow)
	if err != nil {
		return nil, &TargetError{What: "the first row of its result has " + err.Error(), Mend: "return that column, for example with RETURNING, or correct the step's save"}
	}
	g.requests.mu.Lock()
	defer g.requests.mu.Unlock()
	maps.Copy(g.requests.savedBySetup, saved)
	return firstRow, nil
}

// BorrowServices lets the group use the side services of the owner, which stops them.
func (g *Group) BorrowServices(owner *Group) {
	g.services, g.switchboard, g.hasBorrowedServices = owner.services, owner.switchboard, true
}

// AdoptSetup takes over the progress and the saved values of the group that has run the setup steps.
func (g *Group) AdoptSetup(from *Group) {
	g.setupStepsDone = from.setupStepsDone
	g.UseSetupValues(from.SetupValues())
}

// UseSetupValues gives the group a copy of the values that a setup has saved.
func (g *Group) UseSetupValues(saved map[string]string) {
	g.requests.mu.Lock()
	defer g.requests.mu.Unlock()
	g.requests.savedBySetup = maps.Clone(saved)
}

// ShutDown asks all instances to stop, as a deployment does, so that they can give up their leases. It kills those that
// take too long.
func (g *Group) ShutDown(ctx context.Context) error {
	errs := make([]error, len(g.withSpares()))
	var stopping sync.WaitGroup
	for i, in := range g.withSpares() {
		if p, exitRecorded := in.Process(true); p != nil {
			stopping.Go(func() {
				if errs[i] = errors.Join(terminate(ctx, p), p.Kill()); errs[i] == nil { // the kill ends its children
					<-exitRecorded
				}
			})
		}
	}
	stopping.Wait()
	return errors.Join(errs...)
}
