package brokers

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Answers is a set of flags that says in which ways the broker can answer one publish. A publish without any flag
// cannot be refused. Histories store the number, so the values must not change.
type Answers uint8

// These are the flags of [Answers].
const (
	// Acknowledged means that the client waits for the broker's answer to this message.
	Acknowledged Answers = 1 << iota
	// AtCommit means that the message is part of a RabbitMQ transaction, whose commit is answered.
	AtCommit
	// IfUnroutable means that the client has asked to be told if no queue or stream receives the message.
	IfUnroutable
	// AsBatchEntry means that the message is an entry of an SQS batch, and has a result of its own.
	AsBatchEntry
)

// TooLarge is the refusal of a message that exceeds a limit. Several brokers have it.
const TooLarge faults.Refusal = "too-large"

// Refusal describes one error with which a broker can answer a publish.
type Refusal struct {
	Name faults.Refusal
	// About says in one line what the error means.
	About string
	// IsStored is true if the message reaches the broker all the same.
	IsStored bool
	// DefaultTime is how long the refusal lasts if the fault does not say. If it is 0, one publish is refused.
	DefaultTime time.Duration
	// RetryAfter is how long the answer tells the client to wait before it tries again.
	RetryAfter time.Duration
	// AnswerDelay is how long the server keeps back its answer, unless the client hangs up first.
	AnswerDelay time.Duration

	needs requirement
}

// requirement says which publishes a refusal applies to.
type requirement struct {
	anyOf Answers
	text  string
}

// Refusal returns the broker's refusal with the given name. For an unknown name, the error lists the valid ones.
func (d Descriptor) Refusal(name faults.Refusal) (Refusal, error) {
	all := d.Refusals()
	if i := slices.IndexFunc(all, func(r Refusal) bool { return r.Name == name }); i >= 0 {
		return all[i], nil
	}
	names := make([]string, len(all))
	for i, r := range all {
		names[i] = string(r.Name)
	}
	return Refusal{}, fmt.Errorf("with: %s does not refuse a publish with %q: use one of %s", d.DisplayName, name, strings.Join(names, ", "))
}

// CheckRefusable returns the reason why the broker cannot give the named error for a publish, or nil if it can.
func (d Descriptor) CheckRefusable(name faults.Refusal, publish Answers) error {
	r, err := d.Refusal(name)
	if err == nil && publish&r.needs.anyOf == 0 {
		return fmt.Errorf("%s can answer with %s only %s", d.DisplayName, name, r.needs.text)
	}
	return err
}

// CanRefuse reports whether the broker can give the named error for a publish.
func (d Descriptor) CanRefuse(name faults.Refusal, publish Answers) bool {
	return d.CheckRefusable(name, publish) == nil
}

// CheckFault returns an error if the fault asks this broker for a refusal that the broker does not have.
func (d Descriptor) CheckFault(f faults.Fault) error {
	if !isBrokerRefusal(f) {
		return nil
	}
	r, err := d.Refusal(f.With)
	if err == nil && r.DefaultTime > 0 && f.Lasts != "" {
		return fmt.Errorf("for: %s must end, because the client gets no answer until then: give a time, such as for %v", f.With, r.DefaultTime)
	}
	return err
}

// WithDefaultTime gives a refusal its [Refusal.DefaultTime], unless it has a duration. Other faults stay as they are.
func (d Descriptor) WithDefaultTime(f faults.Fault) faults.Fault {
	if isBrokerRefusal(f) && f.DurationText() == "" {
		r, _ := d.Refusal(f.With) // an unknown refusal has no default time
		f.For = r.DefaultTime
	}
	return f
}

func isBrokerRefusal(f faults.Fault) bool {
	return f.Do == faults.Refuse && f.At != nil && f.At.Link.Server.Base() == faults.Broker
}
