package wire

// The proxies have no part in an elapse that happens during another fault. They only keep its state, so that the faults
// of a trial are listed in one place.

// ElapseDuring returns the elapse that is to happen during the fault with the given index.
func (b *Board) ElapseDuring(index int) (elapse FiredFault, exists bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if index+1 >= len(b.faults) || !b.faults[index+1].isDueDuringPrevious() {
		return FiredFault{}, false
	}
	return FiredFault{FaultIndex: index + 1, Fault: b.faults[index+1].fault}, true
}

// isDueDuringPrevious reports whether the fault has yet to happen during the fault before it, which has fired.
func (f *armedFault) isDueDuringPrevious() bool {
	return f.state == StateArmed && f.fault.IsDuringPrevious() && f.index > 0 && (Status{State: f.board.faults[f.index-1].state}).Fired()
}

// MarkElapsed notes that an elapse has happened during another fault.
func (b *Board) MarkElapsed(index int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults[index].state = StateHealed
	b.notifyChange()
}

// MarkNotFired makes a fault count as not fired, because it could not have its effect. For isImpossible, see
// [Status.IsImpossible].
func (b *Board) MarkNotFired(index int, why string, isImpossible bool) {
	b.Heal(index)
	b.mu.Lock()
	defer b.mu.Unlock()
	f := b.faults[index]
	f.state, f.notFiredReason, f.isImpossible = StateDisarmed, why, isImpossible
	b.notifyChange()
}
