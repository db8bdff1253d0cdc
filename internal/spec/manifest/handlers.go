package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// handlersWithDefaults returns the handlers with their names. It returns nil only for a manifest with a broker, or with only routes.
func handlersWithDefaults(m Manifest) *Handlers {
	if m.Handlers == nil && (!brokers.Of(m.Broker.Kind).IsAbsent || HasOnlyRoutes(m)) {
		return nil
	}
	h := *cmp.Or(m.Handlers, &Handlers{})
	if len(h.Effects) > 0 {
		h.Names = slices.Sorted(maps.Keys(h.Effects))
	}
	return &h
}

// areKnown reports whether the manifest says what the handlers commit.
func (h Handlers) areKnown() bool { return h.Applied != "" || len(h.Effects) > 0 }

// checkHandlers checks that only a target without a broker has handlers, and that nothing else then needs a broker.
func checkHandlers(t Target, f *problemList) {
	if !brokers.Of(t.Broker.Kind).IsAbsent {
		if t.Handlers != nil && !f.hasProblem("broker.kind") {
			f.add("handlers", "only a target without a broker has handlers; write broker: none, or describe what reads the broker under consumer")
		}
		return
	}
	if h := cmp.Or(handlersWithDefaults(t.Manifest), &Handlers{}); len(h.Effects) > 0 {
		checkEffectsOfHandlers(*h, f)
	} else if h.Applied != "" || len(h.Names) > 0 {
		checkQueryOfHandlers(*h, f)
	}
	checkNothingNeedsBroker(t, f)
}

func checkEffectsOfHandlers(h Handlers, f *problemList) {
	if h.Applied != "" {
		f.add("handlers.effects", "applied and effects both say what the handlers commit; leave one of them out")
	}
	nameByEffect := map[Effect]string{}
	for _, name := range h.Names {
		e, err := ParseEffect(h.Effects[name])
		switch key := yamlfile.JoinKey("handlers.effects", name); {
		case err != nil:
			f.add(key, "%v", err)
		case e.Verb == CallOut:
			f.add(key, "only a consumer has calls among its effects; if a handler sends the event away, name that destination under broker")
		case e.Verb == Ignore:
			f.add(key, "a table that no handler names is not judged; leave this line out")
		case nameByEffect[e] != "":
			f.add(key, "the commit log cannot tell this effect from that of %s; write one line for both, as in insert mails x2", nameByEffect[e])
		}
		nameByEffect[e] = name
	}
}

func checkQueryOfHandlers(h Handlers, f *problemList) {
	if len(h.Names) == 0 && !f.hasProblem("handlers.names") {
		f.add("handlers.names", "the key is missing; list the handlers as the applied query spells them")
	}
	for i, name := range h.Names {
		key := fmt.Sprintf("handlers.names[%d]", i)
		if requireNonBlank(f, key, name, "a handler's name") && slices.Contains(h.Names[:i], name) {
			f.add(key, "%q is listed twice", name)
		}
	}
	requireNonBlank(f, "handlers.applied", h.Applied, "the query for the effects: order, handler, and their number, such as SELECT order_ref, handler, count(*) FROM effects GROUP BY 1, 2")
}
