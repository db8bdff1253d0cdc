package record

import (
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
)

// Result is all that the later stages of init get from a recording, besides the changed draft.
type Result struct {
	// Found is what the last start has shown. The fields from HasSeenOutput on are zero if it has a failure.
	Found *watch.Findings
	// NotReproduced says what the database has lacked, and Supplied what the service has needed.
	NotReproduced []string
	Supplied      []service.Proposed
	// LearnedFlags let another attempt begin where this one has ended. TriedRequests are those of a survey in which none has worked.
	LearnedFlags, TriedRequests []string
	// CommandFailure says how the test command has failed, or is "".
	CommandFailure string
	// Servers is empty unless the command has run on servers of its own.
	Servers manifest.TestServers
	// Exchanges are the owner's requests, with the answers of the last start. They have reached the service at OfferedPort.
	Exchanges   []har.Exchange
	OfferedPort int

	// HasSeenOutput means that the last start has sent any message.
	HasSeenOutput bool
	// LeftOut has a sentence for each request of a list that is not tested.
	LeftOut []string
	// Pass is the last start, as the pass from which the routes are learned. It is nil if the draft differs from that, for WhyOutdated.
	Pass        *routes.Recording
	WhyOutdated string
}

// FailureWithoutRoute says what to do if no route of the requests can be judged.
func (r Result) FailureWithoutRoute() *diagnosis.Failure {
	switch sent := r.Found.Sent; {
	case r.HasSeenOutput:
		return &diagnosis.Failure{Step: diagnosis.Event, What: "no request has an output that can be judged", Fix: "remove the reasons above, or give another request"}
	case len(sent.Requests) == 0, sent.HasRows:
		return &diagnosis.Failure{Step: diagnosis.Event, What: "no request has led to a message, a call, a mail or a job",
			Fix: "if another process publishes the events or runs the jobs, give its command with --relay"}
	case sent.Redirect != "":
		return &diagnosis.Failure{Step: diagnosis.Committed, What: "the service answered with " + sent.Redirect + ", and added no row to the trial's database",
			Fix: "if that is a login page, log in with --setup; otherwise correct the request's path and fields"}
	}
	return &diagnosis.Failure{Step: diagnosis.Committed, What: "the service accepted the requests, but changed no row in the trial's database",
		Fix: "give a request that saves something, and give the service the database's address with --env 'NAME={{.Database.URL}}'"}
}

// whyOutdated compares the draft with the last start.
func (r *Recorder) whyOutdated(found *watch.Findings) string {
	m, attempts := r.svc.Draft.Manifest, found.Attempts
	isServedNow := func(a isolate.Attempt) bool {
		hasOtherRole := r.renames.ProgramOf(faults.Role(a.Role)) != faults.Role(a.Role)
		hasAddress := func(name string) bool { return m.Destinations[name].Address == a.Addr() }
		return hasOtherRole && a.LedTo == "" && slices.ContainsFunc(manifest.DestinationNames(m), hasAddress)
	}
	switch i := slices.IndexFunc(attempts, isServedNow); {
	case !r.options.WaitsForOwner && !reflect.DeepEqual(r.last.watchedList, found.Sent.Requests):
		return "the list has changed while it was sent"
	case r.last.lostByRestart != "":
		return r.last.lostByRestart
	case i >= 0:
		return "the " + service.FlagName(attempts[i].Role) + " could not reach " + attempts[i].Addr() + " during the recording"
	case m.CallsConsumer() && !r.last.callsConsumer:
		return "the consumer got no calls during the recording"
	case len(m.Setup) > 0 && !r.last.hasSetUpFirst:
		return "the setup has to end before the processes of a trial start"
	}
	return ""
}
