package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/capture"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// RecordOptions say who sends the requests of a recording, and where.
type RecordOptions struct {
	// Port replaces the service's usual port, unless it is 0.
	Port int
	// Command sends the requests, and ShowOutput gets each of its lines.
	Command    []string
	ShowOutput func(line string)
	// AwaitEnter is used if there is no command. It returns an error when the input or the context has ended.
	AwaitEnter func(context.Context) error
}

// RecordError is a reason for which nothing could be recorded, and which the user can remove.
type RecordError struct{ error }

// Recorder takes the requests of a service from its owner. One recording lasts through several starts of the service.
type Recorder struct {
	RecordOptions
	in      *Init
	guard   *proc.Guard
	proxy   *capture.Proxy
	command *proc.Process
	// offerCount counts the starts that have got requests of this recording.
	offerCount int
	last       offerEnd
	// passesFailures lets the clients see a failed request, because an earlier one has shown nothing that init could supply.
	passesFailures bool
	printing       sync.Mutex
}

// offerEnd says what has ended one start during a recording.
type offerEnd struct {
	lacksTables, hasFailedRequest bool
	// result is set once the user has ended the recording. It is errRecorded, or the reason why the requests are of no use.
	result error
}

var errRecorded = errors.New("the recording has ended")

// NewRecorder takes the service's port at once, if the folder names it. Call it after [Init.Propose], and close the result.
func (in *Init) NewRecorder(o RecordOptions) (*Recorder, error) {
	r := &Recorder{RecordOptions: o, in: in}
	return r, r.listen(in.appPort())
}

// listen takes the port at which the owner reaches a service that listens on appPort, which is 0 if it is not known yet.
func (r *Recorder) listen(appPort int) (err error) {
	port := cmp.Or(r.Port, r.in.app().PublishedPort, appPort)
	if port == 0 || r.proxy != nil && r.proxy.Port == port {
		return nil
	}
	r.Close()
	if r.proxy, err = capture.Listen(port); err != nil {
		return RecordError{fmt.Errorf("%w, or choose another port with --record-port", err)}
	}
	return nil
}

// Close ends the command, and frees the port.
func (r *Recorder) Close() {
	if r.command != nil {
		_ = r.command.Kill() // the guard ends what is left
	}
	if r.proxy != nil {
		r.proxy.Close()
	}
	r.command, r.proxy = nil, nil
}

// HasRequests reports whether the draft has got the recording.
func (r *Recorder) HasRequests() bool { return !r.in.lacksRequests() }

// Watch records the requests, and then does what [Init.Watch] does.
func (r *Recorder) Watch(ctx context.Context, s *session.Session) (*Findings, error) {
	defer r.Close()
	r.guard = s.Guard
	found, err := r.record(ctx, func(ctx context.Context, o Options) (*Findings, error) {
		o.Survey, r.last = &SurveyOptions{recorder: r}, offerEnd{}
		found, err := buildAndObserve(ctx, s, o)
		if r.last.lacksTables {
			found.LacksTables = true
		}
		return found, cmp.Or(err, r.last.result)
	})
	if err != nil && !errors.Is(err, errRecorded) {
		return nil, err
	}
	recording, unusable := r.recording()
	if r.Close(); unusable != nil {
		if found == nil {
			return nil, RecordError{unusable}
		}
		if r.in.take(found); found.LogsDir != "" && r.maskLogs(found.LogsDir) != nil {
			found.LogsDir = "" // so they are not kept
		}
		return found, nil
	}
	r.in.takeRecording(recording)
	r.in.Tell(LabelRetry, "The recording has ended. The service gets a new database, and init sends the requests itself.")
	return r.in.watchWith(ctx, starterOn(s))
}

// maskLogs hides the secrets that became known only after the processes had started.
func (r *Recorder) maskLogs(dir string) error {
	return filepath.WalkDir(dir, func(path string, file fs.DirEntry, err error) error {
		if err != nil || !file.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, []byte(r.in.Secrets.Mask(string(text))), 0o600)
	})
}

// record returns errRecorded if there are requests, or else the findings of the start that has failed.
func (r *Recorder) record(ctx context.Context, start starter) (*Findings, error) {
	for mayRepeatCommand := true; ; {
		found, err := r.in.startUntilSettled(ctx, start, maxStarts)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err == nil && r.last.hasFailedRequest && !found.LacksTables:
			r.passesFailures = true
			r.tell(LabelRetry, "The service seems to lack nothing that init can supply, so the recording goes on.")
		case r.commandFailure() != "" && r.offerCount > 1 && mayRepeatCommand:
			r.tell(LabelRetry, "The command may have failed because the service was restarted, so it runs once more.")
			r.proxy.Forget()
			r.command, r.offerCount, mayRepeatCommand = nil, 0, false
		default:
			return found, err
		}
	}
}

func (r *Recorder) recording() (har.Recording, error) {
	if r.proxy == nil {
		return har.FromExchanges(nil)
	}
	return har.FromExchanges(r.proxy.Exchanges())
}

// tell may be called by several requests at once.
func (r *Recorder) tell(label, format string, args ...any) {
	r.printing.Lock()
	defer r.printing.Unlock()
	r.in.Tell(label, fmt.Sprintf(format, args...))
}

// invite says where the service is, and starts the command.
func (r *Recorder) invite(ctx context.Context) (err error) {
	switch r.offerCount++; {
	case r.offerCount > 1:
		r.tell("record", "The service is back, and has got the earlier requests again. The recording goes on.")
	case len(r.Command) == 0:
		r.tell("record", "The service is at http://localhost:%d. Place an order and do what may follow it, then press Enter here.", r.proxy.Port)
	default:
		r.tell("record", "The service is at http://localhost:%d until %s has ended.", r.proxy.Port, r.Command[0])
		// The command outlives this start of the service.
		r.command, err = proc.Start(context.WithoutCancel(ctx), proc.Spec{Name: "the command after --", Argv: r.Command, Guard: r.guard, OnLine: r.showOutput})
	}
	if err != nil {
		return RecordError{err}
	}
	return nil
}

func (r *Recorder) showOutput(line string) {
	r.printing.Lock()
	defer r.printing.Unlock()
	r.ShowOutput(line)
}

// awaitEnd returns when the user has ended the recording, or the context has ended.
func (r *Recorder) awaitEnd(ctx context.Context) {
	if r.command != nil {
		select {
		case <-r.command.Done():
		case <-ctx.Done():
		}
		return
	}
	for r.AwaitEnter(ctx) == nil {
		_, unusable := r.recording()
		if unusable == nil {
			return
		}
		r.tell("record", "So far, %v. Then press Enter again, or give up with Ctrl-D.", unusable)
	}
}

// commandFailure says how the command has failed, or returns "".
func (r *Recorder) commandFailure() string {
	if r.command == nil {
		return ""
	}
	if state := r.command.State(); state.Exited && state.Code != 0 {
		return fmt.Sprintf("%s has failed (%v)", r.Command[0], state)
	}
	return ""
}
