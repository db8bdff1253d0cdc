package history

import "slices"

// MergeReadings returns what a ledger held at the last of its readings. If that reading is [Ledger.Partial], the result
// is a new ledger that also has the entries of the readings before it. The result is empty and has no name if there is
// no reading.
func MergeReadings(readings []*Event) *Ledger {
	if len(readings) == 0 {
		return &Ledger{}
	}
	last := readings[len(readings)-1].Ledger
	if !last.Partial {
		return last
	}
	first := len(readings) - 1
	for first > 0 && readings[first].Ledger.Partial {
		first--
	}
	merged, indexByKey := *last, map[EffectKey]int{}
	merged.Partial, merged.Committed, merged.Log, merged.Applied = false, nil, nil, nil
	for _, e := range readings[first:] {
		merged.Committed, merged.Log = append(merged.Committed, e.Ledger.Committed...), append(merged.Log, e.Ledger.Log...)
		for _, effect := range e.Ledger.Applied {
			switch i, known := indexByKey[KeyOf(effect)]; {
			case !known:
				indexByKey[KeyOf(effect)], merged.Applied = len(merged.Applied), append(merged.Applied, effect)
			case e.Ledger.Partial:
				merged.Applied[i].Count = effect.Count
			default: // an applied query may return several rows for one event and consumer
				merged.Applied[i].Count += effect.Count
			}
		}
	}
	return &merged
}

// EffectKey names an event and a consumer that applies it.
type EffectKey struct{ EventID, Consumer string }

// KeyOf returns the event and the consumer of an effect.
func KeyOf(e Effect) EffectKey { return EffectKey{e.EventID, e.Consumer} }

// CanBePartial reports whether a reading may be [Ledger.Partial].
func (l *Ledger) CanBePartial() bool {
	return !l.Final && slices.Contains([]string{LedgerCommitted, LedgerLog, LedgerApplied}, BaseNameOf(l))
}
