package trial

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Config is what a job needs. The stack and the guard are borrowed: whoever
// made them closes them after the job's last trial.
type Config struct {
	Target targets.Target
	Stack  *stack.Stack
	Guard  *proc.Guard
	// Self starts our own binary again as the named role.
	Self func(role string) (argv, env []string)
	// Dir holds the logs of the trial under way.
	Dir string
	// Files takes what the instances of the trial under way have of their own:
	// texts with passwords. Nothing is left there after a trial.
	Files string
	// Ports are shared by the jobs of a run; nil makes some.
	Ports *Ports
	// Containers are for the roles that run in some, shared by the jobs of a run.
	Containers *Containers
	// Unreadable, if any, is asked in trials without faults, while they wait: whether what was
	// seen so far shows already that nothing can be judged by it, whatever still comes. Such a
	// trial waits for nothing any more.
	Unreadable func(history []properties.Event, seen Observations) bool
	Log        *slog.Logger
}

// Job executes trials of one target on one stack, one after another.
type Job struct {
	Config
	reader *manifest.EventReader

	trials   int
	lastLogs string
	// committer is how the app was last seen to commit an order, and a COMMIT until then.
	committer committer
	// looking is set while a trial only looks.
	looking *look
}

// NewJob makes the target's schema in a template database and is then ready for
// trials. What the target builds is built by then, see [Build].
func NewJob(ctx context.Context, c Config) (*Job, error) {
	reader, err := manifest.CompileEvent(c.Target.Event)
	if err != nil {
		return nil, &TargetError{Stage: StageManifest, What: "event: " + err.Error()}
	}
	j := &Job{Config: c, reader: reader, committer: committer{label: "commit"}}
	j.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	if j.Ports == nil {
		j.Ports = NewPorts()
	}
	// It is told to processes that have other working directories.
	if j.Files, err = filepath.Abs(c.Files); err != nil {
		return nil, fmt.Errorf("the path of the instances' files: %w", err)
	}
	for _, role := range j.roles() {
		if err := j.prepareImage(ctx, role); err != nil {
			return nil, err
		}
	}
	if err := j.Stack.Postgres.Template(ctx, j.makeTemplate); err != nil {
		return nil, fmt.Errorf("prepare the template database: %w", err)
	}
	return j, nil
}

func (t *trial) promise() history.Promise {
	return history.Promise{Polls: t.job.Target.Drain.Polls, Time: t.job.Target.Drain.Time()}
}

// sooner is how many times sooner a violation passes for one that is proven already.
const sooner = 5

// proof is the promise that what is missing is measured by.
func (t *trial) proof() history.Promise {
	p := t.promise()
	p.Time = t.toProve(p.Time)
	return p
}

// toProve is how much this trial waits of the time that a proof takes.
func (t *trial) toProve(long time.Duration) time.Duration {
	if t.Recheck {
		return long / sooner
	}
	return long
}

// consumers are the names whose effects are judged.
func (j *Job) consumers() []string {
	if j.Target.Consumer != nil {
		return j.Target.Consumer.Names
	}
	return []string{roles.ConsumerName}
}

func (j *Job) appliedQuery() string {
	if j.Target.Consumer != nil {
		return j.Target.Consumer.Applied
	}
	return roles.ConsumerApplied
}

// roles are the target's own roles: those that the harness plays itself are
// not part of what is tested.
func (j *Job) roles() []string {
	list := []string{"app"}
	if !j.Target.Relay.InApp {
		list = append(list, "relay")
	}
	if j.Target.Consumer != nil {
		list = append(list, "consumer")
	}
	return list
}

type ownRole struct{ Argv, Env []string }

// ownRole is how to start a role that the harness plays itself, or nil.
func (j *Job) ownRole(role string) (*ownRole, error) {
	var name string
	var settings any
	switch {
	case role == "app" && len(j.Target.App.SQL) > 0:
		name, settings = roles.SQLApp, roles.SQLSettings{Statements: j.Target.App.SQL}
	case role == "consumer" && j.Target.Consumer == nil:
		name, settings = roles.Consumer, roles.ConsumerSettings{Event: j.Target.Event, Queues: j.layout().Queues}
	default:
		return nil, nil
	}
	text, err := json.Marshal(settings)
	if err != nil {
		return nil, fmt.Errorf("write the settings of the role %s: %w", name, err)
	}
	argv, env := j.Self(name)
	return &ownRole{Argv: argv, Env: append(env, roles.SettingsVariable+"="+string(text))}, nil
}
