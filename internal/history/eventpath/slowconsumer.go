package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// WholePathOf is [Finder.Of] with the consumers that apply the event only after the next call, which waits for one delivery deadline
// at most. It is for reports: a plan needs steps that no other order overlaps.
func (f *Finder) WholePathOf(order string) []Step {
	steps, t := f.Of(order), f.traceByOrder[order]
	if t == nil {
		return steps
	}
	for _, program := range f.view.Trial.ConsumerPrograms() {
		isOutput := func(s Step) bool {
			return s.Last().Program() == program && s.Kind != Delivery && s.Kind != Acknowledgement
		}
		if slices.ContainsFunc(steps, isOutput) {
			continue
		}
		if late := t.stepsUntilNextDelivery(program); slices.ContainsFunc(late, isOutput) {
			steps = append(withoutSteps(steps, late), late...)
		}
	}
	return steps
}

// stepsUntilNextDelivery returns a consumer's steps from its delivery of the order until that of another order.
func (t *trace) stepsUntilNextDelivery(program faults.Role) []Step {
	all := t.view.ExchangesAsSent()
	isToProgram := func(x *history.Exchange) bool { return x.Program() == program && isDelivery(x) }
	own := all.First(func(x *history.Exchange) bool { return isToProgram(x) && t.isCarriedBy(x) })
	if own == nil {
		return nil
	}
	end := endOfTime
	if next := all.First(func(x *history.Exchange) bool {
		return isToProgram(x) && x.SentAt() > own.SentAt() && !t.isCarriedBy(x)
	}); next != nil {
		end = next.SentAt()
	}
	return traceBetween(t.view, t.order, own.SentAt(), end).consumerSteps(program)
}
