package simulator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
)

// This file plays a drawn route without a fault, and lets the product learn it.

const readCount = 2

// play sends the reads and then the route's request. They begin at the given time.
func (s Service) play(index int, begin time.Duration) (route.Pass, route.Lesson) {
	w, r, pass := newWorld(s.Outbox), s.newRequest(index, nil), route.Pass{End: begin + time.Hour}
	defer w.stopThreads(func(*thread) bool { return true })
	w.request, w.now = r, w.now+begin
	w.record(history.Event{Kind: history.KindTrial, Trial: &history.Trial{}})
	for _, role := range faults.Roles() {
		w.start(role)
	}
	for n := 1; n <= readCount; n++ {
		w.call(history.Call{Order: fmt.Sprint("GET /", n)}, func(t *thread) bool { return r.serve(t, r.stepsOfRead(n)) })
	}
	commitsOfReads := len(r.seen.Commits)
	for w.place(scenario.Order{Order: onlyCall}); w.hasWork(); {
		w.passRealTime()
	}
	for _, call := range ledger.CallsIn(w.events) {
		pass.Requests = append(pass.Requests, route.PlayedRequest{Call: call, Name: call.Token, IsRead: call.Token != onlyCall})
	}
	pass.Activity, r.seen.Commits = r.seen, r.seen.Commits[commitsOfReads:]
	lesson := route.Lesson{Activity: r.seen, Calls: []route.Call{pass.Requests[readCount].Call}, Background: route.LearnBackground(pass), Again: r.secondCopy()}
	for _, it := range lists.Keep(r.items, func(*item) bool { return r.HasNoise }) {
		lesson.EarlierRows = append(lesson.EarlierRows, r.itemBefore(it, readCount))
	}
	return pass, lesson
}

func (r *request) secondCopy() *route.Activity {
	if !r.IsRetried && !r.IsGuarded {
		return nil
	}
	return new(r.copyAfter(r.steps()))
}

// copyAfter returns what a copy of the request commits after the steps of an earlier one.
func (r *request) copyAfter(done []step) route.Activity {
	if r.IsGuarded && slices.ContainsFunc(done, func(s step) bool { return len(s.changes) > 0 }) {
		return route.Activity{}
	}
	var steps []step
	for i, s := range r.steps() {
		if !s.isPreparation || i >= len(done) {
			steps = append(steps, s)
		}
	}
	return commitsOf(steps)
}

func commitsOf(steps []step) (a route.Activity) {
	for _, s := range lists.Keep(steps, func(s step) bool { return len(s.rows) > 0 }) {
		a.Commits = append(a.Commits, route.Commit{Program: faults.App, Changes: s.rows})
	}
	return a
}

// learnWithRetries sends the request again from each stop that the product asks for.
func (s Service) learnWithRetries(index int, lesson route.Lesson) (*route.Route, error) {
	first, err := route.Learn(lesson, manifest.Route{})
	if err != nil {
		return nil, err
	}
	r := s.newRequest(index, nil)
	steps := r.steps()
	for _, stop := range first.Stops() {
		for n := range steps {
			if stop.IsReachedBy(commitsOf(steps[:n])) {
				lesson.Retries = append(lesson.Retries, route.Retry{Stop: stop, Activity: r.copyAfter(steps[:n])})
				break
			}
		}
	}
	return route.Learn(lesson, manifest.Route{})
}

func (s Service) learn(index int) (*route.Route, error) {
	const afterBranch = time.Minute
	if !s.Routes[index].HasCorrectBranch || s.Routes[index].Bug == NoRouteBug {
		_, lesson := s.play(index, 0)
		return s.learnWithRetries(index, lesson)
	}
	twin := s
	twin.Routes, twin.skippedIDs = slices.Clone(s.Routes), 5
	twin.Routes[index].Bug = NoRouteBug
	first, lessonOfTwin := twin.play(index, 0)
	second, lesson := s.play(index, afterBranch)
	correct, errOfTwin := twin.learnWithRetries(index, lessonOfTwin)
	broken, err := s.learnWithRetries(index, lesson)
	if err := errors.Join(errOfTwin, err); err != nil {
		return nil, err
	}
	if !getsSecondLesson(first, second) || broken.Likeness() == correct.Likeness() {
		return nil, fmt.Errorf("the branch is taken for its correct twin\n%+v\n%+v", s.Routes[index], broken.Entry())
	}
	return broken, nil
}

// getsSecondLesson reports whether the product tells the last requests of two passes apart, if one pass has both.
func getsSecondLesson(first, second route.Pass) bool {
	both := route.Pass{Requests: slices.Concat(first.Requests, second.Requests), End: second.End}
	both.Commits, both.Sent = slices.Concat(first.Commits, second.Commits), slices.Concat(first.Sent, second.Sent)
	kinds := route.LearnBackground(both).KindsOf(both)
	var coverage route.Coverage
	coverage.Add(onlyCall, kinds[readCount])
	return coverage.Add(onlyCall, kinds[len(kinds)-1])
}
