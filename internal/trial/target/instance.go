package target

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/jvm"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/debezium"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Instance is one replica of a role during one trial, across restarts. It runs as a process or as a container.
// The exported fields do not change after [Group.Add].
type Instance struct {
	// IsPooled is true if the instance's proxy leads to PgBouncer, and not straight to PostgreSQL.
	IsPooled  bool
	ID        faults.Instance
	Spec      proc.Spec
	Addresses manifest.Addresses
	// Port is nil for a built-in role, for a container and for an isolated instance.
	Port *Port
	// IsBuiltin is true if the harness implements the role.
	IsBuiltin bool
	// ReadyRule is the rule that says when the process is ready. ReadyTimeout limits how long each start may take
	// without progress on a backlog.
	ReadyRule    targets.Ready
	ReadyTimeout time.Duration

	files     instanceFiles
	container *container    // nil for a local process
	image     *imageProcess // nil unless the local process comes from an image
	isolation *isolation    // nil unless the instance has a network namespace
	java      *jvm.Command  // nil unless the instance's program is java
	group     *Group
	// isScheduled is true if the command runs only in [Instance.RunOnce].
	isScheduled bool
	// taskWatcher is nil unless the instance is a Kafka Connect worker.
	taskWatcher  *debezium.TaskWatcher
	subscription subscription
	besideScript string
	// hasFinishedFirstStart is true once a process has been ready, or has missed its readiness timeout.
	hasFinishedFirstStart atomic.Bool
	// hasForked is true once a forked worker has opened a connection.
	hasForked atomic.Bool
	// isSpare hides an instance that only other trials of the group use.
	isSpare atomic.Bool

	mu             sync.Mutex
	process        Process
	launchFinished chan struct{} // closed when the current start has finished; nil if no start is in progress
	driver         Driver        // nil unless the instance is a running app
	// unexpectedExitCount is the number of exits that the harness did not cause, counted from the last call of
	// [Instance.ResetExitCount].
	unexpectedExitCount int
	lastExitDescription string // how the last run ended
	// isExitExpected is set before the harness kills or stops the process, so that the exit does not count as a
	// crash.
	isExitExpected bool
	isReady        bool
	readySignal    chan struct{} // closed while isReady is true
	notReadyReason string        // set while the process is not ready although ReadyTimeout has passed
	exitRecorded   chan struct{} // closed when the end of the current run is in the history
}

// startError says that the program of an instance does not start.
type startError struct {
	id  faults.Instance
	err error
}

func (e *startError) Error() string { return fmt.Sprintf("start %s: %v", e.id, e.err) }
func (e *startError) Unwrap() error { return e.err }

// Start starts the instance, unless it is running. It does not wait until the instance is ready.
// The error is a [*PortTakenError] if another program listens on the instance's port.
func (in *Instance) Start() error {
	in.awaitLaunchThenLock()
	if in.process != nil {
		in.mu.Unlock()
		return nil
	}
	in.launchFinished = make(chan struct{})
	in.mu.Unlock()
	argv, classes := in.java.QuickenAndList(in.Spec.Argv)
	p, probe, err := in.launchProcess(argv)
	in.mu.Lock()
	defer in.mu.Unlock()
	close(in.launchFinished)
	in.launchFinished = nil
	if err != nil {
		return err
	}
	exitRecorded := make(chan struct{})
	in.process, in.isExitExpected, in.exitRecorded, in.driver = p, false, exitRecorded, in.newDriver(p)
	in.group.watcherGoroutines.Go(func() {
		defer classes.Close()
		in.watchExit(p, probe, exitRecorded)
	})
	if probe == nil {
		in.isReady = true
		in.hasFinishedFirstStart.Store(true)
		close(in.readySignal)
	} else {
		in.group.watcherGoroutines.Go(func() {
			defer classes.Collect()
			in.watchReadiness(p, probe)
		})
	}
	return nil
}

// awaitLaunchThenLock waits until no start is in progress, and then locks the mutex. [Instance.Start] does not hold
// the mutex while the process starts. A container starts slowly, and callers that only read the state must not be
// blocked for so long.
func (in *Instance) awaitLaunchThenLock() {
	in.mu.Lock()
	for in.launchFinished != nil {
		launched := in.launchFinished
		in.mu.Unlock()
		<-launched
		in.mu.Lock()
	}
}

func (in *Instance) launchProcess(argv []string) (Process, *readinessProbe, error) {
	spec, probe, err := in.prepareStart(argv)
	if err != nil {
		return nil, nil, fmt.Errorf("start %s: %w", in.ID, err)
	}
	in.group.RecordEvent(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{
		Instance: in.ID.String(), What: history.ProcessStarted, HasReadyRule: probe != nil, StartTimeout: in.ReadyTimeout,
	}})
	if in.isScheduled {
		return newCommandRuns(), nil, nil
	}
	p, err := startProcess(in.group.ctx, withBeside(spec, in.besideScript), in.container)
	if err != nil {
		in.recordProcessEvent(history.ProcessFailedToStart, err.Error())
		return nil, nil, &startError{in.ID, err}
	}
	if local, ok := p.(*proc.Process); ok && in.group.OnLaunch != nil {
		in.group.OnLaunch(in.ID, local.Pid())
	}
	return p, probe, nil
}

// FreezeCommand puts the flags that each start would add into Spec, so that the caller can wrap the command before the first start.
func (in *Instance) FreezeCommand() {
	if in.Spec.Argv, in.java = in.java.Quicken(in.Spec.Argv), nil; in.image != nil { // the wrapper runs outside the image
		in.Spec, in.besideScript = withBeside(in.Spec, in.besideScript), ""
	}
}

// prepareStart writes the instance's files and frees its port. It returns the process spec and the readiness probe
// for this start.
func (in *Instance) prepareStart(argv []string) (proc.Spec, *readinessProbe, error) {
	spec := in.Spec
	spec.Argv = argv
	in.subscription.reset()
	if err := in.files.write(); err != nil {
		return spec, nil, err
	}
	if in.image != nil {
		if err := in.isolation.namespace.WriteFiles(in.image.contentByPath); err != nil {
			return spec, nil, err
		}
	}
	if in.Port != nil {
		if err := in.Port.FreeBeforeInstanceStart(); err != nil {
			return spec, nil, err
		}
	}
	probe, err := newProbe(in)
	spec.OnLine = in.taskWatcher.Before(probe.logLineCallback())
	return spec, probe, err
}

func (in *Instance) recordProcessEvent(what, status string) {
	p := &properties.Process{Instance: in.ID.String(), What: what, Status: status}
	if p.Ended() {
		p.TaskFailure = maskSecrets(in.taskWatcher.TakeFailure(), in.Spec.Secrets)
	}
	in.group.RecordEvent(properties.Event{Kind: properties.KindProcess, Process: p})
}

// watchExit waits for the process to exit, and records the exit in the history.
func (in *Instance) watchExit(p Process, probe *readinessProbe, exitRecorded chan struct{}) {
	defer close(exitRecorded)
	<-p.Done()
	in.mu.Lock()
	expected, driver := in.isExitExpected, in.driver
	in.lastExitDescription = p.State().String()
	if in.isReady {
		in.readySignal = make(chan struct{})
	} else if probe != nil {
		in.lastExitDescription += ", before it was ready: the harness waited for " + in.describeProbe(probe)
	}
	in.process, in.driver, in.isReady, in.notReadyReason = nil, nil, false, ""
	if !expected {
		in.unexpectedExitCount++
	}
	in.mu.Unlock()
	if driver != nil {
		driver.close()
	}
	if expected {
		in.recordProcessEvent(history.ProcessKilled, p.State().String())
		return
	}
	in.recordProcessEvent(history.ProcessExited, p.State().String())
	_ = p.Kill() // the process may have left children that hold its connections
	in.group.ExitedInstances <- in
}

// Process returns the running process, or nil. It also returns a channel that is closed when the exit of the
// process has been recorded. If expectExit is true, that exit will count as caused by the harness.
func (in *Instance) Process(expectExit bool) (Process, <-chan struct{}) {
	in.awaitLaunchThenLock()
	defer in.mu.Unlock()
	in.isExitExpected = in.isExitExpected || expectExit
	return in.process, in.exitRecorded
}

// Kill sends SIGKILL to the process group and waits until the exit has been recorded.
// It does nothing if the instance is not running.
func (in *Instance) Kill() error {
	p, exitRecorded := in.Process(true)
	if p == nil {
		return nil
	}
	if err := p.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", in.ID, err)
	}
	<-exitRecorded
	return nil
}

// Status is a snapshot of an instance.
type Status struct {
	IsRunning bool
	// IsStarting is true while the instance is not ready and its readiness timeout has not expired.
	IsStarting bool
	// IsStartupOver is true if there is no reason to wait for the instance to become ready. Either the instance is
	// ready, or its readiness timeout has expired, or it has no readiness rule.
	IsStartupOver bool
	// NotReadyReason is a message that says why the instance was not ready within its timeout. The message is cleared
	// when the instance becomes ready.
	NotReadyReason string
	// UnexpectedExitCount is the number of exits that the harness did not cause. LastExitDescription describes how the last
	// process ended.
	UnexpectedExitCount int
	LastExitDescription string

	process Process
}

// Status returns the current state. It does not wait for a start that is in progress.
func (in *Instance) Status() Status {
	in.mu.Lock()
	defer in.mu.Unlock()
	over := in.isReady || in.notReadyReason != ""
	return Status{
		IsRunning: in.process != nil, IsStarting: in.launchFinished != nil || in.process != nil && !over, IsStartupOver: over || !in.HasReadyRule(),
		NotReadyReason: in.notReadyReason, UnexpectedExitCount: in.unexpectedExitCount, LastExitDescription: in.lastExitDescription, process: in.process,
	}
}

// ResetExitCount sets the count of exits to 0, at the start of a segment.
func (in *Instance) ResetExitCount() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.unexpectedExitCount = 0
}

// LogTail returns the end of the instance's log, formatted for an error message.
func (in *Instance) LogTail() string { return in.readLog().tail() }

func (in *Instance) readLog() processLog {
	if p := in.Status().process; p != nil {
		// The end of a long log reaches the file only when the process exits.
		// If a restarted process has written nothing yet, the file has what its predecessors wrote.
		if tail := p.Tail(); tail != "" {
			return newProcessLog(in.Spec.LogPath, tail)
		}
	}
	return readProcessLog(in.Spec.LogPath)
}

// NewError returns an error about this instance, with the end of its log.
func (in *Instance) NewError(stage Stage, what, fix string) *TargetError {
	e := &TargetError{Stage: stage, Instance: in.ID.String(), What: what, Mend: fix}
	return in.isolation.explain(e.withLog(in.readLog()))
}

// CheckPortFree returns a [*PortTakenError] if the instance is not running and another program listens on its
// port. Such a port conflict may be the reason why the instance exited.
func (in *Instance) CheckPortFree() error {
	if in.Port == nil || in.Status().IsRunning {
		return nil
	}
	return in.Port.CheckFree()
}

// dial connects to the instance's own port.
func (in *Instance) dial(ctx context.Context) (net.Conn, error) {
	if in.container != nil {
		return in.container.dial(ctx)
	}
	if in.isolation != nil {
		return in.isolation.namespace.Dial(ctx)
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", in.Addresses.Port))
}

func (in *Instance) releasePort() error {
	if in.Port == nil {
		return nil
	}
	return in.Port.Release()
}

// HasReadyRule reports whether the manifest says how to tell that the instance is ready.
func (in *Instance) HasReadyRule() bool { return in.ReadyRule != (targets.Ready{}) }

// watchReadiness checks the readiness of a started process until the process is ready or has exited.
func (in *Instance) watchReadiness(p Process, probe *readinessProbe) {
	if !probe.awaitReady(in.group.ctx, p, in.ReadyTimeout, func() { in.reportMissedReadyTimeout(p, probe) }) {
		return
	}
	in.mu.Lock()
	if in.process == p && !in.isExitExpected {
		in.recordProcessEvent(history.ProcessReady, "")
		in.isReady, in.notReadyReason = true, ""
		in.hasFinishedFirstStart.Store(true)
		close(in.readySignal)
	}
	in.mu.Unlock()
}

// reportMissedReadyTimeout reports that the process was not ready within its timeout. The process keeps running,
// and may still become ready. In a fault-free trial, a missed timeout is an error of the target. In a trial with
// faults, package drain decides how the missed timeout affects the result.
func (in *Instance) reportMissedReadyTimeout(p Process, probe *readinessProbe) {
	late := in.notReadyError(probe)
	isCurrent := func() bool { return in.process == p && !in.isExitExpected }
	in.mu.Lock()
	current := isCurrent()
	in.mu.Unlock()
	if !current {
		return
	}
	// Report to Health before setting the instance's notReadyReason. A goroutine that stops waiting because of
	// that field must also see the failure in Health.
	if g := in.group; g.HasFaults.Load() {
		g.Log.Info("an instance is not ready in time", "instance", in.ID, "why", late.What)
	} else {
		g.Health.Fail(late)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if isCurrent() {
		in.notReadyReason = late.What
		in.hasFinishedFirstStart.Store(true)
	}
}

func (in *Instance) notReadyError(p *readinessProbe) *TargetError {
	within := in.ReadyTimeout.String()
	if p.lastProgress() > 0 {
		within += " of its last progress on the backlog"
	}
	return in.NewError(StageReady, fmt.Sprintf("was not ready within %s: waited for %s", within, in.describeProbe(p)),
		fmt.Sprintf("check that it starts and that %[1]s.ready in the manifest describes when it is ready, or raise %[1]s.ready-within", in.ID.Role))
}

// describeProbe returns a description of what the probe waits for. It masks the passwords that a response may contain.
func (in *Instance) describeProbe(p *readinessProbe) string {
	return maskSecrets(p.String(), in.Spec.Secrets)
}
