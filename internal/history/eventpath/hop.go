package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Hop is one piece of work that a process does for a request. It takes an input, owes outputs, and then settles its input. One
// hop's output is the next one's input. A request and its answer pass no proxy, so an [history.AppHop] has only outputs.
type Hop struct {
	Kind    history.HopKind
	Process faults.Role
	// Input has the claims or the deliveries. It is empty if the hop was not seen to read its row.
	Input   []Step
	Outputs []Step
	// Settlement has the marks or the acknowledgements.
	Settlement []Step
}

// Steps returns the input, the outputs and the settlement.
func (h Hop) Steps() []Step { return slices.Concat(h.Input, h.Outputs, h.Settlement) }

// SettlesFirst reports whether the hop has settled its input before it sent any output.
func (h Hop) SettlesFirst() bool {
	if len(h.Settlement) == 0 {
		return false
	}
	return len(h.Outputs) == 0 || h.Settlement[0].Last().First.Seq < h.Outputs[0].Exchanges[0].First.Seq
}

// Has reports whether the step belongs to the hop.
func (h Hop) Has(s Step) bool {
	return slices.ContainsFunc(h.Steps(), func(own Step) bool { return own.Last() == s.Last() })
}

// Hops groups the steps of [Finder.Of] into hops, in the order in which they begin.
func Hops(steps []Step) (hops []Hop) {
	for i, s := range steps {
		at := indexOfOwner(hops, s, steps[i+1:])
		if at < 0 {
			at, hops = len(hops), append(hops, newHop(s, i == 0))
		}
		hops[at].add(s)
	}
	return hops
}

func newHop(s Step, isFirst bool) Hop {
	h := Hop{Kind: history.RelayHop, Process: s.Last().Program()}
	isOutput := s.Kind != Claim && s.Kind != Mark
	switch {
	case s.Kind == Delivery, s.Kind == Effect && s.Last().Role() == faults.Consumer:
		h.Kind = history.ConsumerHop
	case isOutput && h.Process == faults.App && isFirst:
		h.Kind = history.AppHop
	}
	return h
}

func (h *Hop) add(s Step) {
	switch s.Kind {
	case Claim, Delivery:
		h.Input = append(h.Input, s)
	case Mark, Acknowledgement:
		h.Settlement = append(h.Settlement, s)
	default:
		h.Outputs = append(h.Outputs, s)
	}
	if s.Kind == Effect && h.Kind == history.RelayHop {
		h.Kind = history.HandlerHop
	}
}

// indexOfOwner returns -1 if the step begins a hop. Otherwise it belongs to the last hop of its process.
func indexOfOwner(hops []Hop, s Step, later []Step) int {
	for i, h := range slices.Backward(hops) {
		if h.Process != s.Last().Program() {
			continue
		}
		if h.continuesWith(s, later) {
			return i
		}
		break
	}
	return -1
}

func (h Hop) continuesWith(s Step, later []Step) bool {
	switch {
	case s.Kind == Delivery:
		return h.Kind == history.ConsumerHop
	case s.Kind == Claim:
		return h.Kind.TakesRow() && len(h.Outputs) == 0
	case s.Kind == Mark:
		return h.Kind.TakesRow()
	case h.Kind.TakesRow():
		return len(h.Settlement) == 0
	case s.Kind == Publish, s.Kind == Effect && h.Kind == history.AppHop:
		return !isMarkNext(h.Process, later) // a mark shows that the output was made from a row
	}
	return true
}

// isMarkNext passes over the publishes to further destinations.
func isMarkNext(process faults.Role, steps []Step) bool {
	i := slices.IndexFunc(steps, func(s Step) bool { return s.Kind != Publish })
	return i >= 0 && steps[i].Kind == Mark && steps[i].Last().Program() == process
}

// LearnedHops returns the hops that follow the first order's request, for the trials with faults.
func (f *Finder) LearnedHops() (learned []history.LearnedHop) {
	if len(f.traces) == 0 {
		return nil
	}
	for _, h := range Hops(f.Of(f.traces[0].order)) {
		if h.Kind != history.AppHop {
			takes := writesOf(h.Input)
			marks := slices.DeleteFunc(writesOf(h.Settlement), func(sql uint32) bool { return slices.Contains(takes, sql) })
			learned = append(learned, history.LearnedHop{Kind: h.Kind, Role: h.Process.Base(), Marks: marks})
		}
	}
	return learned
}

func writesOf(steps []Step) (fingerprints []uint32) {
	for _, s := range steps {
		for _, x := range s.Exchanges {
			if x.Writes() && x.Answer.Wire.SQL != 0 && x.Kind != label.KindCommit {
				fingerprints = lists.AppendNew(fingerprints, x.Answer.Wire.SQL)
			}
		}
	}
	return fingerprints
}
