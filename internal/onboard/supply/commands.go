package supply

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// portTemplatePattern matches what would have another value with another port.
var portTemplatePattern = lazyregexp.New(`\{\{\s*\.Port\b`)

// takePortOfApp gives the draft the port of the running app, unless its processes would then be started in another way.
func (sup *Supplier) takePortOfApp(port int) bool {
	if m := sup.svc.Draft.Manifest; !m.Isolate || portTemplatePattern.MatchString(string((&draft.Draft{Manifest: m}).Render(""))) {
		return false
	}
	sup.svc.Tell(service.LabelSupplied, sup.takeSeenPort(&watch.Findings{OtherPort: port, FailedProgram: manifest.RoleApp}))
	return true
}

// takeSeenPort gives the failed program the port on which it has listened, and returns why.
func (sup *Supplier) takeSeenPort(f *watch.Findings) (why string) {
	switch m := &sup.svc.Draft.Manifest; {
	case f.OtherPort == 0:
		return ""
	case f.FailedProgram == manifest.RoleApp:
		m.App.Port = f.OtherPort
	case f.FailedProgram == manifest.RoleRelay:
		m.Relay.Port = f.OtherPort
	default:
		sup.svc.ChangeConsumer(f.FailedProgram, func(c *manifest.Consumer) { c.Port = f.OtherPort })
	}
	sup.svc.Draft.Note(draft.Key(f.FailedProgram+".port"), "The process listened on this port.")
	return fmt.Sprintf("%s listens on port %d.", f.FailedProgram, f.OtherPort)
}

// maxProposedStarts limits how many of the folder's commands are tried as the app.
const maxProposedStarts = 3

// failedStart is what the likeliest command has led to.
type failedStart struct {
	found  watch.Findings
	broker manifest.Broker
	schema hints.Schema
}

// tryNextStart replaces a proposed command that has failed at the given step. If none starts, it returns to the first and to its
// failure, which is the one that the user can fix.
func (sup *Supplier) tryNextStart(f *watch.Findings, step string) (why string) {
	m, starts := &sup.svc.Draft.Manifest, sup.svc.Folder.Starts
	if hasChoice := !sup.svc.IsGiven(service.Start.Key()) && m.Isolate && len(starts) > 1; !hasChoice || f.Failure.Step != step {
		return ""
	}
	if sup.failedStartCount++; sup.failedStartCount == 1 {
		sup.firstFailure = failedStart{*f, m.Broker, sup.svc.ProposedSchema}
	}
	if sup.failedStartCount < min(len(starts), maxProposedStarts) {
		next := starts[sup.failedStartCount]
		clear(sup.svc.FoundEnv)
		sup.svc.UseProposal(service.Start, next)
		sup.svc.FitToApp()
		return fmt.Sprintf("%s has another command: %s", next.Source, next.Text)
	}
	sup.svc.UseProposal(service.Start, starts[0])
	sup.svc.FitToApp()
	if !sup.svc.IsGiven(service.Schema.Key()) {
		sup.svc.UseSchema(sup.firstFailure.schema)
	}
	*f, m.Broker = sup.firstFailure.found, sup.firstFailure.broker
	f.LogsDir = "" // the later starts have replaced those logs
	return ""
}

// adaptToFailedBuild first does without the rebuilds, which only save time.
func (sup *Supplier) adaptToFailedBuild(f *watch.Findings) (why string) {
	if !sup.svc.DropRebuilds() {
		return sup.tryNextStart(f, diagnosis.Build)
	}
	return "A build step failed, so your Go binaries run as they are."
}
