package target

import (
	"cmp"
	"maps"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// orderValues is what the app's answers have said about one order. The requests of its later operations use it.
type orderValues struct {
	id    string
	saved map[string]string
}

// UseOperations lets all later calls name these operations, also those to an app that is running.
func (g *Group) UseOperations(operations map[string]manifest.Operation) error {
	requestsByOperation := map[string][]request{}
	for name, o := range operations {
		list, err := compileRequests(manifest.OperationKey(name)+".request", o.Request, func(i, status int) bool { return o.Request[i].Accepts(status) })
		if err != nil {
			return err
		}
		if len(list) > 0 {
			requestsByOperation[name] = list
		}
	}
	g.requests.mu.Lock()
	defer g.requests.mu.Unlock()
	g.requests.requestsByOperation = requestsByOperation
	return nil
}

// UseRowID sets the value of {{.ID}} for an order, unless an answer has named the order.
func (g *Group) UseRowID(order, id string) { g.requests.rememberForOrder(order, orderValues{id: id}) }

func (h *appRequests) rememberForOrder(order string, values orderValues) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(values.saved) == 0 && values.id == "" {
		return
	}
	known := h.valuesByOrder[order]
	saved := map[string]string{}
	maps.Copy(saved, known.saved)
	maps.Copy(saved, values.saved)
	h.valuesByOrder[order] = orderValues{cmp.Or(known.id, values.id), saved}
}

// valuesOfOrder returns the values for the requests of an operation. The caller must not change them.
func (h *appRequests) valuesOfOrder(order, op string) orderValues {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.requestsByOperation[op] == nil {
		return orderValues{}
	}
	return h.valuesByOrder[order]
}
