package ledger

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// effectCount is one row of the query for the handlers' effects. The order is spelled as the query returns it.
type effectCount struct {
	order, handler string
	count          int
}

// handlerLog turns the handlers' effects into the log of a target without a broker.
type handlerLog struct {
	config   Config
	orders   *orderIndex
	rowCache rowCache[effectCount]
	// entryByEffect holds the entry of each effect that was ever read, so that it keeps its position. The count in a key
	// says which of the handler's effects for the order it is.
	entryByEffect map[effectCount]properties.Message
	// isFromSetup holds the orders that had a row or an effect before the trial began.
	isFromSetup map[string]bool
}

func (l *handlerLog) queryEffects(ctx context.Context) ([]effectCount, error) {
	q := query{target.StageApplied, l.config.Handlers.Applied, 3, 3, "the order, the handler and the number of effects"}
	rows, err := l.rowCache.read(ctx, l.config.OldRows.Hide(l.config.DB), q, func(values []any) (effectCount, error) {
		n, ok := database.Count(values[2])
		if !ok || n < 0 || n > maxRows {
			return effectCount{}, q.errorThat(fmt.Sprintf("'s third column is %v, which is not a number of effects", values[2]), "it returns "+q.expectedColumns)
		}
		return effectCount{database.Text(values[0]), database.Text(values[1]), int(n)}, nil
	})
	return rows, l.config.Notes.CollectErrorInDryRun(err)
}

// entriesOf returns the log of the effects that exist now. A failover or a cleanup may have removed some.
func (l *handlerLog) entriesOf(rows []effectCount) ([]properties.Message, error) {
	log, countSoFar := make([]properties.Message, 0, len(rows)), make(map[effectCount]int, len(rows))
	for _, row := range rows {
		if l.isFromSetup[row.order] {
			continue
		}
		if len(log)+row.count > maxRows {
			return nil, &target.TargetError{Stage: target.StageApplied, What: fmt.Sprintf("the applied query counts more than %d effects of one trial", maxRows)}
		}
		for key := (effectCount{row.order, row.handler, 0}); row.count > 0; row.count-- {
			countSoFar[key]++ // the query may have several rows for one order and handler
			log = append(log, l.entryOf(effectCount{row.order, row.handler, countSoFar[key]}))
		}
	}
	slices.SortFunc(log, func(a, b properties.Message) int { return cmp.Compare(a.Position, b.Position) })
	return log, nil
}

// entryOf returns the log's entry for one effect. A new effect gets the next position.
func (l *handlerLog) entryOf(e effectCount) properties.Message {
	if m, isKnown := l.entryByEffect[e]; isKnown {
		return m
	}
	m := properties.Message{Position: uint64(len(l.entryByEffect) + 1), Handler: e.handler}
	switch _, err := l.orders.findOrderToken(e.order); {
	case !slices.Contains(l.config.Handlers.Names, e.handler):
		m.Unread = fmt.Sprintf("the applied query returns the handler %q, which handlers.names does not list", e.handler)
	case e.order == "":
		m.Unread = "the applied query returns an effect of " + e.handler + " whose first column is empty"
	case err != nil:
		m.Unread = "the first column of the applied query: " + err.Error()
	default:
		m.Order, m.EventID = e.order, e.handler+" "+e.order
		if l.config.Operations != nil { // several operations may run one handler, so each effect is an event of its own
			m.EventID, m.Type = fmt.Sprint(m.EventID, " ", e.count), e.handler
		}
	}
	if l.entryByEffect == nil {
		l.entryByEffect = map[effectCount]properties.Message{}
	}
	l.entryByEffect[e] = m
	return m
}

// ignoreEffectsOfSetup makes later readings leave out the effects that exist now, and all effects for the given rows.
func (l *handlerLog) ignoreEffectsOfSetup(ctx context.Context, rows Rows) {
	if l.config.Handlers == nil || l.config.Handlers.Applied == "" {
		return
	}
	effects, _ := l.queryEffects(ctx) // each later reading reports a bad query
	isFromSetup := map[string]bool{}
	for _, e := range effects {
		isFromSetup[e.order] = true
	}
	for _, row := range rows {
		isFromSetup[row.Order], isFromSetup[row.ID] = true, true
	}
	delete(isFromSetup, "") // an effect without an order may still be one of the trial's
	l.isFromSetup = isFromSetup
}
