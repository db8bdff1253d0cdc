package manifest

// EventState says how far the events of an order's previous step may have come when an operation is called.
type EventState string

// These constants are the values of [Operation.While].
const (
	// Unpublished events have not reached their destination.
	Unpublished EventState = "unpublished"
	// Undelivered events have not reached a consumer.
	Undelivered EventState = "undelivered"
)

// StatesToHold returns the states in which the proxies can keep the target's events. The one that disturbs it least comes first.
func StatesToHold(m Manifest) []EventState {
	switch {
	case m.Handlers != nil:
		return nil
	case HasOwnConsumer(m) && !m.CallsConsumer():
		return []EventState{Undelivered, Unpublished}
	}
	return []EventState{Unpublished}
}

func checkWhile(m Manifest, name string, f *problemList) {
	o, key, states := m.Operations[name], OperationKey(name)+".while", StatesToHold(m)
	switch {
	case o.While == "":
	case o.While != Unpublished && o.While != Undelivered:
		f.add(key, "%q is no state of an event; write %s or %s", o.While, Unpublished, Undelivered)
	case o.CreatesOrder():
		f.add(key, "an operation with after: none has no earlier event; leave the key out")
	case m.Operations[o.After].While != "":
		f.add(key, "%s has while too, and only the events of one step can wait; let both come after the same operation", o.After)
	case len(states) == 0:
		f.add(key, "without a broker, no event can be held back; leave the operation out")
	case o.While == Undelivered && states[0] != Undelivered:
		f.add(key, "no consumer of the manifest gets its events from a broker; write %s", Unpublished)
	}
}
