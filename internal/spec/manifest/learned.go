package manifest

import "github.com/outboxtest/outboxtest/internal/spec/brokers"

// KeysToLearn returns the keys that a trial needs, and that the manifest leaves to a fault-free run.
func KeysToLearn(m Manifest) (keys []string) {
	readsMessages := !brokers.Of(m.Broker.Kind).IsAbsent && m.Handlers == nil
	keys = keysThatAreSet([]manifestKeyPresence{
		{"committed", m.Committed == ""}, {"event.order", readsMessages && m.Event.Order == ""}, {"event.id", readsMessages && m.Event.ID == ""},
	})
	for _, c := range ConsumersOf(m) {
		if c.Applied == "" && c.State == nil && len(c.effectLines()) == 0 {
			keys = append(keys, c.Key+".effects")
		}
	}
	return keys
}

// canLearnKeys reports whether a few placed orders show all that the manifest may leave out. They do not show the events of
// other operations, nor the fields of a body that has to be decoded.
func canLearnKeys(m Manifest) bool { return len(m.OperationNames()) == 0 && m.Event.Format == Format{} }
