package sweep

import (
	"cmp"
	"time"
)

// meanTime is the mean duration of some pieces of work.
type meanTime struct {
	total time.Duration
	count int
}

func (m meanTime) plus(total time.Duration, count int) meanTime {
	return meanTime{m.total + total, m.count + count}
}

func (m meanTime) value() time.Duration { return m.total / time.Duration(max(1, m.count)) }

// workTimes keeps trials and chained cells apart. The slow trials come first, so one mean for all would promise far too long a run.
type workTimes struct{ trial, chainedCell meanTime }

// with adds what an item has done until now.
func (w workTimes) with(item *workItem, now time.Time) workTimes {
	if item.nextIndex == 0 {
		return workTimes{w.trial.plus(now.Sub(item.startedAt), 1), w.chainedCell}
	}
	return workTimes{w.trial.plus(item.readyAt.Sub(item.startedAt), 1), w.chainedCell.plus(now.Sub(item.readyAt), item.nextIndex)}
}

// timeLeft estimates how long the known work will take with as many jobs as are busy now.
func (q *queue) timeLeft(now time.Time) time.Duration {
	// Until a chain has run, a cell counts as one of a trial's three orders, which take half of its time.
	const cellsPerTrialTime = 6
	q.mu.Lock()
	defer q.mu.Unlock()
	trials, chained := len(q.waitingRuns), 0
	for _, c := range q.waitingCells {
		if q.packer.maxChainLength > 1 && q.packer.canChain(c) {
			chained++
		} else {
			trials++
		}
	}
	times := q.finishedTimes
	trials += chained / max(1, q.packer.maxChainLength)
	for _, item := range q.runningItems {
		if chained += item.endIndex - item.nextIndex; item.nextIndex > 0 {
			times = times.with(item, now)
		}
	}
	trialTime := times.trial.value()
	work := time.Duration(trials)*trialTime + time.Duration(chained)*cmp.Or(times.chainedCell.value(), trialTime/cellsPerTrialTime)
	return trialTime/2 + work/time.Duration(max(1, len(q.runningItems)))
}
