package sweep

import (
	"context"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// One bug fails many cells at about the same time, and its proof takes far longer than a trial with short waits. So a worker that suspects
// a bug waits for the one that is proving it already.

// proofsUnderWay is safe for concurrent use. The zero value is ready.
type proofsUnderWay struct {
	mu   sync.Mutex
	list []proofUnderWay
}

type proofUnderWay struct {
	jobIndex int
	suspects []triage.Suspect
	ended    chan struct{}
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
	p.list = append(p.list, proofUnderWay{jobIndex, suspects, make(chan struct{})})
	return nil
}

func (p *proofsUnderWay) end(jobIndex int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.list, func(proof proofUnderWay) bool { return proof.jobIndex == jobIndex }); i >= 0 {
		close(p.list[i].ended)
		p.list = slices.Delete(p.list, i, i+1)
	}
}

// needsProof reports whether the trial seems to show a bug that the run has not proven. It waits for at most one other proof. If that
// one fails, the short waits may have caused all these violations, and their trials need not run one after another.
func (w Worker) needsProof(ctx context.Context, t triage.Trial) bool {
	suspects := w.newTriager().NewSuspects(ctx, t)
	if len(suspects) == 0 || w.proofs == nil {
		return len(suspects) > 0
	}
	w.proofs.end(w.jobIndex) // two workers must not wait for each other
	ended := w.proofs.beginUnlessTaken(w.jobIndex, suspects)
	if ended == nil {
		return true
	}
	select {
	case <-ended:
	case <-ctx.Done():
	}
	return len(w.newTriager().NewSuspects(ctx, t)) > 0
}
