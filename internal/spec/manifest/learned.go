package manifest

// KeysToLearn returns the keys that a trial needs, and that the manifest leaves to a fault-free run.
func KeysToLearn(m Manifest) (keys []string) {
	if HasOnlyRoutes(m) {
		return nil
	}
	handlers := handlersWithDefaults(m)
	readsMessages := handlers == nil
	keys = keysThatAreSet([]manifestKeyPresence{
		{"committed", m.Committed == ""}, {"event.order", readsMessages && m.Event.Order == ""}, {"event.id", readsMessages && m.Event.ID == ""},
		{"handlers.effects", handlers != nil && !handlers.areKnown()},
	})
	for _, name := range m.OperationNames() {
		if _, query := m.Operations[name].Query(); query == "" && !m.Operations[name].CreatesOrder() {
			keys = append(keys, OperationKey(name)+".committed")
		}
	}
	for _, c := range ConsumersOf(m) {
		if c.Applied == "" && c.State == nil && len(c.effectLines()) == 0 {
			keys = append(keys, c.Key+".effects")
		}
	}
	return keys
}
