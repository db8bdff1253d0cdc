package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// recordingSuffix takes the place of the manifest's extension in the name of its stored recording.
const recordingSuffix = ".requests.json"

// findRoutesOfRecording reports whether the recording has a route that can be judged. The draft then has those routes.
func (c *initCommand) findRoutesOfRecording(ctx context.Context, s *session.Session, path string) (bool, error) {
	if !c.records {
		return c.findRecordedRoutes(ctx, s, manifest.Requests{Send: c.recorded.Found.Sent.Requests}, path)
	}
	if len(c.recordOptions.Command) > 0 {
		requests, err := c.requestsOfCommand(filepath.Dir(path))
		if err != nil {
			return false, err
		}
		return c.findRecordedRoutes(ctx, s, requests, path)
	}
	file := recordingPathOf(path)
	if err := c.saveRecording(file); err != nil {
		return false, exit.BadInput("store the recording: %v", err)
	}
	return c.findRecordedRoutes(ctx, s, manifest.Requests{File: filepath.Base(file), Port: c.recorded.OfferedPort}, path)
}

// findRecordedRoutes first writes a manifest without the key routes, unless there is one already, so that an interrupt keeps the work.
func (c *initCommand) findRecordedRoutes(ctx context.Context, s *session.Session, requests manifest.Requests, path string) (hasRoutes bool, err error) {
	if _, statErr := os.Stat(path); errors.Is(statErr, fs.ErrNotExist) && c.recorded.HasSeenOutput {
		if err := c.saveDraftWith(requests, path); err != nil {
			return false, err
		}
		defer func() {
			if !hasRoutes && err == nil { // it would not work, and the next attempt would need --force
				c.printedOnce, err = nil, os.RemoveAll(path)
			}
		}()
	}
	recorded := c.recorded.Pass
	if recorded == nil && c.records { // nobody waits for a list
		c.linePrinter.printLabeledLine("again", "The requests are played once more, because %s.", c.recorded.WhyOutdated)
	}
	if len(c.service.Draft.Manifest.App.Place) > 0 { // the recording has not had the processes of an order's trials
		recorded = nil
	}
	var saveLater func() error
	if !c.skipsQuickRun && c.former == nil { // a former manifest gives way only to one whose routes are known to be no worse
		saveLater = func() error { return c.saveDraft(path) }
	}
	return c.findRoutes(ctx, s, requests, recorded, saveLater)
}

// saveDraftWith leaves the draft without the requests, because they may turn out to have no route.
func (c *initCommand) saveDraftWith(requests manifest.Requests, path string) error {
	c.service.TakeRoutes(requests, nil)
	defer func() { c.service.Draft.Manifest.Requests = nil }()
	if len(c.service.Finish()) > 0 {
		return nil
	}
	return c.saveDraft(path)
}

func (c *initCommand) requestsOfCommand(manifestDir string) (manifest.Requests, error) {
	requests := manifest.Requests{Port: c.recorded.OfferedPort}
	requests.Servers = c.recorded.Servers
	if requests.Servers.AreOwn() && len(c.recorded.Exchanges) == 0 { // a run then works beside the owner's own service
		requests.Port = 0
	}
	for _, word := range c.recordOptions.Command {
		requests.Run = append(requests.Run, manifest.Escape(word))
	}
	from, fromErr := filepath.Abs(manifestDir)
	here, hereErr := os.Getwd()
	dir, err := filepath.Rel(from, here)
	if dir != "." {
		requests.Dir = filepath.ToSlash(dir)
	}
	return requests, errors.Join(fromErr, hereErr, err)
}

func (c *initCommand) saveRecording(file string) error {
	if slices.ContainsFunc(c.recorded.Exchanges, func(x har.Exchange) bool { return grpcwire.IsCall(x.Header) }) {
		return errors.New("the bytes of a gRPC call do not show which field is a password; put your calls into a script, and give that after --")
	}
	dir := filepath.Dir(file)
	stored, err := secret.ReadStore(os.DirFS(dir))
	if err != nil {
		return err
	}
	data := har.Store(c.recorded.Exchanges, c.service.Secrets, stored.Put)
	if len(secret.References(string(data))) > 0 {
		if err := saveSecrets(dir, stored); err != nil {
			return err
		}
		c.linePrinter.printLabeledLine("secrets", "those of the recording are in %s; in CI, set each of its lines as an environment variable", filepath.Join(dir, secret.File))
	}
	if err := atomicfile.WriteBytes(file, data); err != nil {
		return err
	}
	c.linePrinter.printLabeledLine("wrote", "%s; commit it with the manifest", file)
	return nil
}

// findRoutes gives the draft the keys requests and routes, if one of the requests has a route that can be judged. It plays
// them unless it gets a recording. If saveLater is set, the quick run may learn most routes, after it has tried the suspects.
func (c *initCommand) findRoutes(ctx context.Context, s *session.Session, requests manifest.Requests, recorded *routes.Recording, saveLater func() error) (bool, error) {
	target, err := c.service.TargetWith(requests)
	if err != nil {
		return false, err
	}
	if s.Next = (session.Handover{}); recorded != nil {
		s.Next = session.Handover{Routes: recorded.Routes, KeepsJobs: true, SchemaByApp: c.recorded.Found.SchemaByApp}
	}
	c.linePrinter.printLabeledLine("routes", "sending each kind of request again from the state before it, to see what it owes")
	found, err := routes.Learn(ctx, s, target, saveLater != nil, c.app.progressMeter.CallbackForTarget(c.manifestFileName))
	c.app.progressMeter.ClearStatusLine()
	if failure, isOfTarget := errors.AsType[*trial.TargetError](err); isOfTarget {
		c.linePrinter.printLabeledLine("not judged", "%v", failure)
		return false, nil
	} else if err != nil {
		return false, err
	}
	if learnRest := found.LearnRest; learnRest != nil {
		c.service.TakeRoutes(requests, nil)
		found.LearnRest = func(ctx context.Context, r *sweep.Run) (sweep.Routes, error) {
			all, err := learnRest(ctx, r)
			if c.app.progressMeter.ClearStatusLine(); err == nil && c.takeRoutes(requests, all) {
				err = saveLater()
			}
			return all, err
		}
	} else if !c.takeRoutes(requests, found) {
		return false, nil
	}
	s.Next = session.Handover{Routes: routes.Known(found), KeepsJobs: true}
	return true, nil
}

// takeRoutes prints the routes. It reports whether any can be judged, and then gives them to the draft.
func (c *initCommand) takeRoutes(requests manifest.Requests, found sweep.Routes) bool {
	if c.printRoutes(found); len(found.Judged) == 0 {
		return false
	}
	c.service.TakeRoutes(requests, routes.Entries(found))
	for _, r := range found.Judged {
		guessedKey := ""
		if r.KeyKind() == history.GuessedKey {
			guessedKey = r.Resend.Key.Rule
		}
		c.service.NoteRoute(r.Name, r.Entry().Decides, guessedKey)
	}
	return true
}

func (c *initCommand) printRoutes(found sweep.Routes) {
	for _, r := range found.Judged {
		entry := r.Entry()
		if len(entry.Owes) > 0 {
			c.linePrinter.printLabeledLine("route", "%s owes %s", r.Name, strings.Join(entry.Owes, ", "))
		}
		if len(entry.Once) > 0 {
			c.linePrinter.printLabeledLine("route", "%s may do only once: %s; %s", r.Name, strings.Join(entry.Once, ", "), r.Resend.Key)
		}
		for _, part := range r.LeftOut {
			c.linePrinter.printLabeledLine("not judged", "of %s: %s", r.Name, part)
		}
	}
	for _, u := range found.Unjudged {
		c.linePrinter.printLabeledLine("not judged", "%s: %s", u.Name, u.Why)
	}
	if len(found.Silent) > 0 {
		c.linePrinter.printLabeledLine("no output", "%s", strings.Join(found.Silent, ", "))
	}
	for _, note := range found.Notes {
		c.linePrinter.printLabeledLine("note", "%s", note)
	}
	if len(found.Judged) == 0 { // the caller says what is missing
		return
	}
	for _, doubt := range found.Doubts {
		c.linePrinter.printLabeledLine("no pass", "%s", doubt)
	}
}
