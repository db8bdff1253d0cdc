package manifest

import "time"

// A period of less than a second is a loop, and no probe moves the time by much more than a day.
const minPeriod, maxPeriod = time.Second, 24 * time.Hour

// withScheduleDefaults makes the app the publisher if a request to it does the relay's work.
func (t Target) withScheduleDefaults() Target {
	t.Relay.InApp = t.Relay.InApp || t.Relay.Request != nil
	return t
}

// checkSchedule checks the keys of a relay that a scheduler runs.
func checkSchedule(t Target, f *problemList) {
	const key = "relay.every"
	r := t.Relay
	if r.Every == 0 && r.Request == nil && !f.isKeyInFile(key) {
		return
	}
	switch {
	case f.hasProblem(key):
	case r.Every == 0 && !f.isKeyInFile(key):
		f.add(key, "the key is missing; write how often your scheduler sends the request, such as 1m")
	case r.Every < minPeriod || r.Every > maxPeriod:
		f.add(key, "%v is out of range; write 1s to 24h", r.Every)
	case r.Debezium.IsSet():
		f.add(key, "a Kafka Connect worker runs all the time; leave the key out")
	case r.InApp && r.Request == nil:
		f.add(key, "the scheduler has nothing to run; write relay.request or relay.start")
	case t.Drain.IsStated() && t.Drain.Time() < r.Every:
		f.add("drain", "an event may wait %v for the relay's next run; write seconds: %.0f or more, or leave drain out", r.Every, r.Every.Seconds())
	}
	if r.Request != nil {
		checkScheduledRequest(t, f)
		return
	}
	if RunsInEngine(t.Manifest, r.Process) {
		f.add(key, "outboxtest cannot schedule a container; run its command on this machine with start, or write unpack: true")
	}
	if r.Ready != (Ready{}) {
		f.add("relay.ready", "a scheduled command works once and exits, so it is never ready; leave the key out")
	}
}

func checkScheduledRequest(t Target, f *problemList) {
	const key = "relay.request"
	r := t.Relay
	if !t.takesRequests() {
		f.add(key, "the app takes no requests, because it has no place; write the relay as a command with start")
	}
	checkRequest(key, *r.Request, setupTemplateScope(t.namesSavedBySetup()), f)
	for _, name := range keysThatAreSet([]manifestKeyPresence{{"save", len(r.Request.Save) > 0}, {"once", r.Request.Once != ""}, {"id", r.Request.ID != ""}}) {
		f.add(key+"."+name, "the scheduler's request belongs to no order; leave the key out")
	}
	if r.InContainer() {
		f.add(key, "the request goes to the app, so the relay has no container of its own; leave out image, dockerfile and compose")
	}
	for _, name := range keysThatAreSet([]manifestKeyPresence{
		{"dir", r.Dir != ""}, {"env", len(r.Env) > 0}, {"files", len(r.Files) > 0}, {"ready", r.Ready != (Ready{})}, {"ready-within", r.ReadyWithin != 0},
	}) {
		f.add("relay."+name, "the request goes to the app, so the relay has no process of its own; write app.%s", name)
	}
}
