package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	// migrationTimeout limits how long a migration command may run. Without the limit, a command that waits for
	// input would hang forever.
	migrationTimeout = 10 * time.Minute
	// terminateTimeout is how long the app that created the schema gets to exit after its stop signal.
	terminateTimeout = 10 * time.Second
	// disconnectTimeout is how long PostgreSQL backends may stay alive after the program that created the schema
	// has exited.
	disconnectTimeout = 30 * time.Second
)

// schemaStep creates the template databases of a launcher's target, before any trial.
type schemaStep struct {
	launcher *Launcher
	slots    SchemaSlots
}

// createSchema creates the schema in the template database, of which each trial gets a copy.
func (step *schemaStep) createSchema(ctx context.Context, session database.Session) error {
	if err := step.applySchemaFiles(ctx, session); err != nil {
		return err
	}
	return step.completeSchema(ctx, session)
}

// completeSchema does what comes after the schema files.
func (step *schemaStep) completeSchema(ctx context.Context, session database.Session) error {
	l := step.launcher
	if hasSchemaProgram(l.Target) {
		if err := step.runSchemaProgram(ctx, session); err != nil {
			return err
		}
	}
	if !l.Target.HasBuiltinConsumer() {
		return nil
	}
	if _, err := session.Run(ctx, l.Engine().ConsumerSchemaSQL); err != nil {
		return fmt.Errorf("make the tables of the harness's own consumer: %w", err)
	}
	return nil
}

func hasSchemaProgram(t targets.Target) bool {
	return manifest.HasMigration(t.Schema) || t.Schema.ByApp
}

// runSchemaProgram runs the migration command, or the app if there is no such command. It then waits until that
// program's connections to PostgreSQL are closed. The program gets side services of its own.
func (step *schemaStep) runSchemaProgram(ctx context.Context, session database.Session) (err error) {
	l := step.launcher
	logs, err := l.CreateEmptyLogFolder("template")
	if err != nil {
		return err
	}
	services, err := l.startServices(ctx, logs, nil)
	defer func() { err = errors.Join(cmp.Or(services.exitError(), err), services.stop()) }()
	if err != nil {
		return err
	}
	run := step.createSchemaByApp
	if manifest.HasMigration(l.Target.Schema) {
		run = step.migrate
	}
	if err := run(ctx, session.DatabaseName(), logs, services); err != nil {
		return step.withTLSAdvice(err)
	}
	return awaitOtherConnectionsClosed(ctx, session)
}

// migrate runs the migration command. Unless it is isolated or may need TLS, the command connects to PostgreSQL without a proxy,
// because no trial has begun.
func (step *schemaStep) migrate(ctx context.Context, database, logs string, services *sideServices) (err error) {
	l := step.launcher
	c := l.Target.Schema.Command()
	addr := l.Stack.Database.Addr()
	if l.Target.Isolate {
		addr = isolate.DatabaseAddr
	} else if l.Target.TLS {
		board := l.NewBoard(wire.Options{Log: l.Log})
		defer func() { err = errors.Join(err, board.Close()) }()
		if addr, err = board.Link(faults.App.Instance(0).To(faults.Postgres), addr, step.migrationCodec(database)); err != nil {
			return err
		}
	}
	image, err := l.newImageProcess(ctx, "schema", "schema", manifest.MigrationOf(l.Target.Schema))
	if err != nil {
		return err
	}
	a := manifest.Addresses{Database: l.databaseAddress(database, addr), Data: l.Files.dataDir, TLS: l.trust.provideFiles(nil, image)}
	if a.Services, err = services.addressesFor(nil); err != nil {
		return err
	}
	s := proc.Spec{
		Name: "schema.run", Dir: l.Target.CommandDir(c), Guard: l.Guard, Secrets: l.secretsWith(a),
		Env:     append(l.inheritedEnvironment(l.Target.CommandDir(c)), manifest.DatabaseEnvironment(a.Database)...),
		LogPath: filepath.Join(logs, "migration.log"),
	}
	if image != nil {
		image.begin(&s, c.Dir, manifest.DatabaseEnvironment(a.Database))
	}
	if err := expandCommand(&s, "schema.run", c.Run, "schema.env", c.Env, a); err != nil {
		return err
	}
	if image != nil {
		s.Argv = image.command(s.Argv)
	}
	if s.Env = withTrust(s.Env, a.TLS); l.Target.Isolate {
		return step.migrateInIsolation(ctx, a, s, image, services)
	}
	return runCommand(ctx, StageSchema, s, migrationTimeout)
}

// createSchemaByApp starts the app, waits until it is ready, and stops it. Anything that the app publishes
// meanwhile goes to a stream that no trial reads.
func (step *schemaStep) createSchemaByApp(ctx context.Context, database, logs string, services *sideServices) (err error) {
	l := step.launcher
	stream, err := l.Stack.Broker.NewStream(ctx, BrokerLayout(l.Target))
	if err != nil {
		return fmt.Errorf("make a stream for the app that makes the schema: %w", err)
	}
	defer func() {
		err = errors.Join(err, stream.Drop(context.WithoutCancel(ctx)), l.DropDestinationStreams(context.WithoutCancel(ctx)))
	}()
	if err := l.CreateDestinationStreams(ctx); err != nil {
		return err
	}
	var board *wire.Board
	app := &Instance{ID: faults.App.Instance(0)}
	if err := l.provideImage(ctx, app, "schema"); err != nil {
		return err
	}
	databaseAddr, brokerAddr := l.Stack.Database.Addr(), l.Stack.Broker.Addr()
	if app.container != nil {
		defer func() { err = errors.Join(err, app.container.remove()) }()
	}
	if app.container != nil || l.Target.Isolate || l.Target.TLS { // such an app reaches the servers only through proxies
		board = l.NewBoard(wire.Options{Log: l.Log})
		defer func() { err = errors.Join(err, board.Close()) }()
		if databaseAddr, brokerAddr, err = l.addProxies(board, app, database); err != nil {
			return err
		}
	}
	app.Addresses = l.instanceAddresses(app.ID, database, databaseAddr, brokerAddr, stream)
	if err := l.leadToDestinations(board, app); err != nil {
		return err
	}
	if l.Target.HasSharedURL() {
		app.Addresses.Broker.SharedURL = app.Addresses.Broker.URL
	}
	l.connectMocks(services, stream, nil)
	if err := l.leadToServices(services, app); err != nil {
		return err
	}
	files := filepath.Join(l.ConfigFilesDir, "template")
	defer func() { err = errors.Join(err, app.releasePort(), app.isolation.close(), os.RemoveAll(files)) }()
	if err := l.configureInstance(app, files, logs); err != nil {
		return err
	}
	if err := app.isolation.open(ctx, app.Addresses, &app.Spec); err != nil {
		return err
	}
	return app.runUntilReady(ctx)
}

// runUntilReady runs the app until the app is ready. Nothing is recorded in a history.
func (in *Instance) runUntilReady(ctx context.Context) error {
	argv, classes := in.java.QuickenAndList(in.Spec.Argv)
	defer classes.Close()
	s, probe, err := in.prepareStart(argv)
	if err != nil {
		return err
	}
	name := s.Name + ", to make the schema,"
	process, err := startProcess(ctx, s, in.container)
	if err != nil {
		return cmp.Or[error](ctx.Err(), &TargetError{Stage: StageSchema, Instance: name, What: "does not start: " + err.Error(), Mend: "check app.start in the manifest"})
	}
	var output *stdioDriver
	if s.PipeStdout {
		output = newStdioDriver(process) // without a reader the app's output would fill the pipe
	}
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	ready := probe.awaitReady(waiting, process, in.ReadyTimeout, stop)
	exited := process.State().Exited
	err = terminate(ctx, process)
	if output != nil {
		output.close()
	}
	switch {
	case err != nil || ctx.Err() != nil:
		return errors.Join(ctx.Err(), err)
	case ready:
		return nil
	case exited:
		what := fmt.Sprintf("%s before it was ready: the harness waited for %s", process.State(), in.describeProbe(probe))
		e := &TargetError{Stage: StageSchema, Instance: name, What: what}
		return cmp.Or[error](in.CheckPortFree(), in.isolation.explain(e.withLog(readProcessLog(s.LogPath))))
	}
	notReady := in.notReadyError(probe)
	notReady.Stage, notReady.Instance = StageSchema, name
	return notReady
}

// terminate asks the process to stop. It sends SIGKILL if the process does not exit in time, or if the context ends.
func terminate(ctx context.Context, p Process) error {
	if ctx.Err() != nil {
		return p.Kill()
	}
	if err := RequestStop(p); err != nil {
		return err
	}
	select {
	case <-p.Done():
		return nil
	case <-time.After(terminateTimeout):
	case <-ctx.Done():
	}
	return p.Kill()
}

// awaitOtherConnectionsClosed waits until the session is the only connection to its database. PostgreSQL cannot copy a
// database that has connections, and a remaining backend could still write.
func awaitOtherConnectionsClosed(ctx context.Context, session database.Session) error {
	begin := time.Now()
	for {
		others, err := session.CountOtherSessions(ctx)
		if err != nil {
			return fmt.Errorf("look for connections of the program that made the schema: %w", err)
		}
		if others == 0 {
			return nil
		}
		if time.Since(begin) > disconnectTimeout {
			return fmt.Errorf("%d connections of the program that made the schema were still open %v after it had exited", others, disconnectTimeout)
		}
		if err := wait.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
}
