package sweep

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// One bug fails many cells at about the same time, and its proof takes far longer than a trial with short waits. So a worker that suspects
// a bug waits for the one that is proving it already. Routes whose bugs have the same lines share a proof too.

// proofsUnderWay is safe for concurrent use. The zero value is ready.
type proofsUnderWay struct {
	mu   sync.Mutex
	list []*proofUnderWay
	// laterReadsByCode has an entry for the [proofUnderWay.code] of each proof that has succeeded: all that was read while it waited.
	laterReadsByCode map[string][]label.Label
	// announced has the lines that the user has been told.
	announced []string
}

type proofUnderWay struct {
	jobIndex int
	suspects []triage.Suspect
	// code names the victims of the faults and the lines of the suspects, once all have been found.
	code  string
	ended chan struct{}
}

// beginUnlessTaken returns nil if the job may prove its suspects now, and otherwise a channel that the end of the other proof closes.
func (p *proofsUnderWay) beginUnlessTaken(jobIndex int, suspects []triage.Suspect) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, other := range p.list {
		isLeftOver := func(s triage.Suspect) bool { return !slices.ContainsFunc(other.suspects, s.MayBeSameBug) }
		if !slices.ContainsFunc(suspects, isLeftOver) {
			return other.ended
		}
	}
	p.list = append(p.list, &proofUnderWay{jobIndex: jobIndex, suspects: suspects, ended: make(chan struct{})})
	return nil
}

// nameCodeUnlessTaken is like [proofsUnderWay.beginUnlessTaken] for the code of the job's suspects.
func (p *proofsUnderWay) nameCodeUnlessTaken(jobIndex int, code string) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.list, func(other *proofUnderWay) bool { return other.code == code }); i >= 0 {
		return p.list[i].ended
	}
	if i := p.indexOf(jobIndex); i >= 0 {
		p.list[i].code = code
	}
	return nil
}

func (p *proofsUnderWay) isAnyUnderWay() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.list) > 0
}

func (p *proofsUnderWay) indexOf(jobIndex int) int {
	return slices.IndexFunc(p.list, func(proof *proofUnderWay) bool { return proof.jobIndex == jobIndex })
}

// noteResult takes the trial that counts for the job's cell.
func (p *proofsUnderWay) noteResult(jobIndex int, t triage.Trial) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isRefuted := func(s triage.Suspect) bool { return !triage.Violates(t.Judgement, s.Property) }
	if i := p.indexOf(jobIndex); i >= 0 && p.list[i].code != "" && !slices.ContainsFunc(p.list[i].suspects, isRefuted) {
		if p.laterReadsByCode == nil {
			p.laterReadsByCode = map[string][]label.Label{}
		}
		p.laterReadsByCode[p.list[i].code] = readsAfterFault(t.History)
	}
}

// covers reports whether a proof of the same code holds for the trial too. It does not if that proof has seen a statement on the trial's
// tables for which the trial has not waited, because a slow sweeper may repair one route and not the other.
func (p *proofsUnderWay) covers(code string, h []history.Event) bool {
	p.mu.Lock()
	reads, isProven := p.laterReadsByCode[code]
	if p.mu.Unlock(); !isProven {
		return false
	}
	own := readsAfterFault(h)
	reads = lists.Keep(reads, func(l label.Label) bool { return !slices.Contains(own, l) })
	mayBeSwept := func(e history.Event) bool {
		if e.Wire == nil || history.RoleOf(e.Wire.Link) != faults.App {
			return false
		}
		table := label.Of(e.Wire.Label).OnlyWrittenTable()
		return table != "" && slices.ContainsFunc(reads, func(l label.Label) bool { return l.NamesTable(table) })
	}
	return !slices.ContainsFunc(h, mayBeSwept)
}

// readsAfterFault includes the updates, with which a sweeper may claim its rows.
func readsAfterFault(h []history.Event) (reads []label.Label) {
	hasFired := false
	for _, e := range h {
		if hasFired = hasFired || e.Fault != nil && e.Fault.What == history.FaultFired; hasFired && e.Wire != nil {
			if l := label.Of(e.Wire.Label).WithoutIdle(); l.CanFindRows() {
				reads = lists.AppendNew(reads, l)
			}
		}
	}
	return reads
}

// isNews reports whether the user has yet to be told the text.
func (p *proofsUnderWay) isNews(text string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	isNew := !slices.Contains(p.announced, text)
	if isNew {
		p.announced = append(p.announced, text)
	}
	return isNew
}

func (p *proofsUnderWay) end(jobIndex int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := p.indexOf(jobIndex); i >= 0 {
		close(p.list[i].ended)
		p.list = slices.Delete(p.list, i, i+1)
	}
}

// noteUnprovenSuspects keeps what the job has seen if the run has ended during its first proof.
func (r *Run) noteUnprovenSuspects(ctx context.Context, jobIndex int) {
	if hasBug, _ := r.Findings.FirstConfirmedStatus(); hasBug || ctx.Err() == nil {
		return
	}
	r.proofs.mu.Lock()
	defer r.proofs.mu.Unlock()
	if i := r.proofs.indexOf(jobIndex); i >= 0 {
		for _, s := range r.proofs.list[i].suspects {
			r.notes.add(properties.Note{Text: fmt.Sprintf("The run has ended before it could prove a suspect of %s: %s.", s.Property, s.Violation.Summary)})
		}
	}
}

// needsProof reports whether the trial seems to show a bug that the run has not proven. It waits for at most one other proof of each
// kind. If that one fails, the short waits may have caused all these violations, and their trials need not run one after another.
func (w Worker) needsProof(ctx context.Context, t *triage.Trial) bool {
	suspects := w.newTriager().NewSuspects(ctx, *t)
	if len(suspects) == 0 || w.proofs == nil {
		return len(suspects) > 0
	}
	w.run.keepLogsIfViolated(t)
	w.proofs.end(w.jobIndex) // two workers must not wait for each other
	if ended := w.proofs.beginUnlessTaken(w.jobIndex, suspects); ended != nil {
		w.run.Pool.lendJob(w.jobIndex, func() { awaitClose(ctx, ended) })
		if suspects = w.newTriager().NewSuspects(ctx, *t); len(suspects) == 0 {
			return false
		}
	}
	code := w.showSuspects(*t, suspects)
	if code == "" {
		return true
	}
	if ended := w.proofs.nameCodeUnlessTaken(w.jobIndex, code); ended != nil {
		awaitClose(ctx, ended)
	}
	t.IsProvenByItsLines = w.proofs.covers(code, t.History) && len(suspects) == len(triage.ViolatedProperties(t.Judgement))
	return !t.IsProvenByItsLines
}

func awaitClose(ctx context.Context, closed <-chan struct{}) {
	select {
	case <-closed:
	case <-ctx.Done():
	}
}

// showSuspects tells the user at once what has been seen, and then its lines. It returns their [proofUnderWay.code], or "".
func (w Worker) showSuspects(t triage.Trial, suspects []triage.Suspect) string {
	tell := func(text string) {
		if w.proofs.isNews(text) {
			w.run.progress.reportFinding(text)
		}
	}
	// The roles tell a relay's bug from that of a consumer whose own event would have passed the same lines.
	areAllFound, code := true, fmt.Sprintln(triage.FaultedRoles(t.Scenario))
	for _, s := range suspects {
		subject := strings.TrimSuffix(s.Property+" in "+t.Scenario.Route, " in ")
		tell(fmt.Sprintf("suspect of %s, not proven yet: %s", subject, s.Violation.Summary))
		found := w.run.places.findEarly(w.run.Pool.jobOfWorker(w.jobIndex), t.Bug(s.Property, s.Violation))
		if lines := report.PlacesInOneLine(found); lines != "" {
			tell("the code that may violate " + subject + ": " + lines)
		}
		areAllFound = areAllFound && len(found) > 0
		code += fmt.Sprintln(s.Property)
		for _, place := range found {
			areAllFound, code = areAllFound && len(place.Lines) > 0, code+fmt.Sprintln(place.Lines)
		}
	}
	if !areAllFound {
		return ""
	}
	return code
}
