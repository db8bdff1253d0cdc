package redisbroker

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// This file has what no command shows: the names and the envelopes that the libraries for job queues use.

// Celery keeps the tasks that workers hold in a hash. Beside it are an index by time, and the lock of the worker that looks
// for overdue tasks.
const (
	celeryHeldTasks   = "unacked"
	celeryIndexSuffix = "_index"
	celeryLockSuffix  = "_mutex"

	celeryDefaultAckWait = time.Hour
	celeryCheckInterval  = 100 * time.Second
)

const (
	rqHeldJobs = "wip"
	// rqRecoveryTime covers two rounds of maintenance, which an idle worker of RQ begins every 810 seconds.
	rqRecoveryTime = 30 * time.Minute
)

// purposeOf returns the word of a key that says what it is for. That is the last, except in RQ, where the queue's name follows.
func purposeOf(key string) string {
	isOfBullMQ := strings.HasPrefix(key, "bull:") // its queue may have any name
	for _, word := range []string{rqHeldJobs, "failed", "finished", "canceled"} {
		if !isOfBullMQ && strings.Contains(key, ":"+word+":") {
			return word
		}
	}
	return lastPart(key)
}

func isHeldByRQ(key string) bool {
	return purposeOf(key) == rqHeldJobs || purposeOf(key) == "intermediate"
}

// stageByName says what a key is for, if a job moves there.
func stageByName(key string) stage {
	switch name := purposeOf(key); {
	case slices.Contains([]string{"active", "reserved", rqHeldJobs}, name), strings.HasSuffix(name, celeryHeldTasks):
		return held
	case slices.Contains([]string{"failed", "archived"}, name), holdsDeadLetters(name), strings.HasSuffix(name, ".XQ"):
		return dead
	case slices.Contains([]string{"completed", "succeeded", "finished", "canceled"}, name):
		return done
	case slices.Contains([]string{"repeat", "data", "logs", "lease", "stalled", "executions"}, name), isWakeUpSignal(key):
		return done
	}
	return waiting
}

// holdsWholeJobs reports whether a sorted set has jobs by their time, as in Sidekiq and Laravel.
func holdsWholeJobs(key string) bool {
	return slices.Contains([]string{"schedule", "delayed", "retry", "reserved", "dead"}, lastPart(key))
}

func holdsDeadLetters(key string) bool {
	words := strings.FieldsFunc(strings.ToLower(key), func(c rune) bool { return !unicode.IsLetter(c) })
	return slices.ContainsFunc(words, func(word string) bool {
		return word == "dead" || word == "dlq" || strings.HasPrefix(word, "deadletter")
	})
}

// isWakeUpSignal reports whether the elements of a key only end the wait of a worker, as in BullMQ and Laravel.
func isWakeUpSignal(key string) bool {
	return lastPart(key) == "marker" || strings.Contains(key, "queues:") && lastPart(key) == "notify"
}

// isMachinery reports whether a library uses a key or a channel for results, monitoring or remote control.
func isMachinery(key string) bool {
	isOfCelery := slices.ContainsFunc([]string{".pidbox", "celeryev", "celery-task"}, func(part string) bool { return strings.Contains(key, part) })
	return isOfCelery || strings.HasPrefix(key, "bull:") || isWakeUpSignal(key)
}

// timesStalledJobs reports whether a key's expiry decides when BullMQ takes a job from a dead worker.
func timesStalledJobs(key string) bool {
	return lastPart(key) == "lock" || lastPart(key) == "stalled-check"
}

// withoutPriority returns the name of the queue for which Celery has one list for each priority.
func withoutPriority(key string) string {
	name, _, _ := strings.Cut(key, "\x06\x16")
	return name
}

// bodyIndex returns where the body is in a list of fields and values, or 0 if no field has a usual name for it.
func bodyIndex(fields []string) int {
	for _, name := range []string{"data", "payload", "body", "message", "msg"} {
		for i := 1; i < len(fields); i += 2 {
			if fields[i-1] == name {
				return i
			}
		}
	}
	return 0
}

// messageOfFields makes headers of all fields but the body. If there is none, the body is a JSON object of the fields.
func messageOfFields(fields []string) broker.Message {
	m, object, body := broker.Message{Header: map[string][]string{}}, map[string]string{}, bodyIndex(fields)
	for i := 1; i < len(fields); i += 2 {
		if i != body {
			m.Header[fields[i-1]], object[fields[i-1]] = []string{fields[i]}, fields[i]
		}
	}
	if body > 0 {
		m.Data = []byte(fields[body])
	} else {
		m.Data, _ = json.Marshal(object) // strings always have a JSON form
	}
	return m
}

// messageOfJob adds the job's id. A number that the queue counts up names no event, so it counts only if BullMQ's options have it.
func messageOfJob(id string, fields []string) broker.Message {
	m := messageOfFields(fields)
	var options struct{ JobID string }
	if text := m.Header["opts"]; text != nil && json.Unmarshal([]byte(text[0]), &options) == nil && options.JobID != "" {
		m.Header["jobId"] = []string{options.JobID}
	} else if !isNumber(id) {
		m.Header["jobId"] = []string{id}
	}
	delete(m.Header, "opts") // the order of its keys is chance
	return m
}

// unwrap returns the message in an element of a list, and the text by which a consumer acknowledges it. Both are the
// element itself, unless it is an envelope of Celery.
func unwrap(element string) (m broker.Message, id string) {
	var envelope struct {
		Body       []byte
		Headers    map[string]any
		Properties struct {
			DeliveryTag string `json:"delivery_tag"`
		}
	}
	if json.Unmarshal([]byte(element), &envelope) != nil || envelope.Properties.DeliveryTag == "" {
		return broker.Message{Data: []byte(element)}, element
	}
	m = broker.Message{Header: map[string][]string{}, Data: envelope.Body}
	for name, value := range envelope.Headers {
		if text, isText := value.(string); isText && !slices.Contains([]string{"argsrepr", "kwargsrepr", "origin", "root_id"}, name) {
			m.Header[name] = []string{text}
		}
	}
	var call []json.RawMessage
	if m.Header["task"] != nil && json.Unmarshal(m.Data, &call) == nil && len(call) >= 2 {
		m.Data = []byte(`{"args": ` + string(call[0]) + `, "kwargs": ` + string(call[1]) + `}`)
	}
	return m, envelope.Properties.DeliveryTag
}

// startTimeOf returns until when a worker of Celery keeps a task without running it, or the zero time.
func startTimeOf(m broker.Message) time.Time {
	at, _ := time.Parse(time.RFC3339, strings.Join(m.Header["eta"], ""))
	return at
}

// timeOfScore returns the zero time unless a score is a time within a year from now. BullMQ counts 4096 in a millisecond.
func timeOfScore(score float64, now time.Time) time.Time {
	const year = 365 * 24 * time.Hour
	for _, perMillisecond := range []float64{0.001, 1, 4096} {
		if at := time.UnixMilli(int64(score / perMillisecond)); at.Sub(now).Abs() < year {
			return at
		}
	}
	return time.Time{}
}
