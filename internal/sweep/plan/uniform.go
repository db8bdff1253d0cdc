package plan

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// uniformSpace lists all places for a fault in the stepwise run, without any ranking. The benchmarks pick from
// these places at random, to compare a random search with a sweep.
type uniformSpace struct {
	scenario                            scenario.Scenario
	points                              []faults.Point
	instances                           []faults.Instance
	links                               []faults.Link
	firstExchangeTime, lastExchangeTime time.Duration // measured from the start of the workload
}

func newUniformSpace(recordings []Recording) (u uniformSpace) {
	if len(recordings) == 0 {
		return u
	}
	rec := recordings[max(0, slices.IndexFunc(recordings, func(r Recording) bool { return r.Run.Name == RunStepwise }))]
	run := parseRecording(rec)
	u.scenario = run.Scenario
	start := workloadStart(run.traffic.View)
	for i, e := range run.exchanges {
		if i == 0 {
			u.firstExchangeTime = max(0, rec.History[e.SentIndex].At-start)
		}
		u.lastExchangeTime = max(u.lastExchangeTime, rec.History[e.DoneIndex].At-start)
		u.links, u.instances = appendUnique(u.links, e.Link), appendUnique(u.instances, e.Link.Instance)
		if e.IsRepeatedIdle() { // a relay polls a different number of times in every run
			continue
		}
		for _, m := range e.Moments() {
			u.points = appendUnique(u.points, *run.faultPoint(e, m))
		}
	}
	return u
}

// DrawAtRandomPoint returns random scenario number i for a seed. The scenario has one fault at a random point of
// the stepwise run. All occurrences, moments and kinds of fault are equally likely. A refusal fits few of these
// points, and is left out.
func (s ScenarioSpace) DrawAtRandomPoint(seed uint64, i int) scenario.Scenario {
	out, kinds := s.unrankedFaultPlaces.scenario, withoutRefusals(s.faultKinds)
	if len(s.unrankedFaultPlaces.points) == 0 || len(kinds) == 0 {
		return out
	}
	r := newRandForScenario(seed, i)
	p := pickRandom(r, s.unrankedFaultPlaces.points)
	out.Faults = []faults.Fault{{At: &p, Do: pickRandom(r, kinds)}}
	return out
}

// DrawAtRandomTime returns random scenario i of a seed. The scenario has one fault at a random time, as in chaos
// testing tools. The fault hits any instance or link. It fires after the workload has begun, between the first and
// the last exchange of the stepwise run.
func (s ScenarioSpace) DrawAtRandomTime(seed uint64, i int) scenario.Scenario {
	u, out, kinds := s.unrankedFaultPlaces, s.unrankedFaultPlaces.scenario, withoutRefusals(s.faultKinds)
	if len(u.links) == 0 || len(kinds) == 0 {
		return out
	}
	r := newRandForScenario(seed, i)
	f := faults.Fault{Do: pickRandom(r, kinds)}
	if f.Do.Traits().ActsOn == faults.AProcess {
		f.On.Instance = pickRandom(r, u.instances)
	} else {
		f.On = pickRandom(r, u.links)
	}
	f.Clock = (u.firstExchangeTime + time.Duration(r.Int64N(int64(u.lastExchangeTime-u.firstExchangeTime)+1))).Round(time.Microsecond)
	out.Faults = []faults.Fault{f}
	return out
}

// newRandForScenario returns the random number generator for scenario number i of a seed.
func newRandForScenario(seed uint64, i int) *rand.Rand {
	return rand.New(rand.NewPCG(splitMix64(seed), splitMix64(uint64(i))))
}

func pickRandom[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }
