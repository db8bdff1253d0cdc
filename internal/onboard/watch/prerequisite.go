package watch

import (
	"context"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// maxLinedUp limits the operations that are put one after the other for a request that needs several of them.
const maxLinedUp = 4

// findPrerequisite tries the nth later request on new orders, and then after each earlier operation, the shortest chain first.
func (x *explorer) findPrerequisite(ctx context.Context, o *operation, n int) (whyNot string, _ error) {
	typed := request.WithOwnKeys(*o.last(), n+1)
	furthest := attemptResult{why: "it uses the answers of operations that do not work one after the other; write it by hand"}
	works := func(after *operation) (bool, error) {
		result, err := x.tryAfter(ctx, o, after, typed, n)
		if result.kind > furthest.kind {
			furthest = result
		}
		return result.kind == worked, err
	}
	for _, after := range slices.SortedStableFunc(slices.Values(x.operations), func(a, b *operation) int { return len(a.chain()) - len(b.chain()) }) {
		if ok, err := works(after); ok || err != nil {
			return "", err
		}
	}
	// A shipment may need a payment and an address, and neither needs the other. The key after names only one operation,
	// so the last ones are put in the order in which the user has listed them.
	for count := 2; count <= min(maxLinedUp, len(x.operations)-1) && furthest.kind <= refused; count++ {
		last := x.operations[len(x.operations)-count:]
		undo, isNew := x.lineUp(last, o.name)
		if !isNew {
			continue
		}
		if ok, err := works(last[count-1]); ok || err != nil && !errors.As(err, new(*earlierRefusal)) {
			return "", err
		}
		undo()
	}
	*o.last() = typed
	return x.tryLastState(ctx, o, furthest)
}

// tryLastState tries a request while the events wait, unless its furthest attempt has shown that the order's state is not the obstacle.
func (x *explorer) tryLastState(ctx context.Context, o *operation, furthest attemptResult) (whyNot string, _ error) {
	if furthest.kind > workedOnce {
		return furthest.why, nil
	}
	result, err := x.tryWhileEventsWait(ctx, o)
	if result.kind > furthest.kind {
		x.needsHeldEvents = result.kind > refused
		return result.why, err
	}
	return furthest.why, err
}

// lineUp lets each operation come after the one before it. It changes nothing if they already do, or if one would lose
// its own prerequisite. After undo, what was sent in between counts for none of them, because it may have done nothing.
func (x *explorer) lineUp(operations []*operation, neededBy string) (undo func(), isNew bool) {
	var before []operation
	stepCounts := map[*infer.Timeline]int{}
	for _, t := range x.timelines {
		stepCounts[t] = len(t.Steps)
	}
	undo = func() {
		for i, was := range before {
			o := operations[i+1]
			o.after, o.neededBy, o.orders = was.after, was.neededBy, nil
			for _, t := range x.timelines {
				for j := stepCounts[t]; j < len(t.Steps); j++ {
					if t.Steps[j].Operation == o.name {
						t.Steps[j].Operation = ""
					}
				}
			}
		}
	}
	for i, o := range operations[1:] {
		if !slices.Contains(operations[i].chain(), o.after) || o.while != "" && o.after != operations[i] {
			undo()
			return nil, false
		}
		if before = append(before, *o); o.after != operations[i] {
			o.after, o.neededBy, isNew = operations[i], neededBy, true
		}
		if isNew { // its waiting orders have gone another way
			o.orders = nil
		}
	}
	return undo, isNew
}

// tryAfter adds the operation if it works after the other one, as it was typed or with other values in its fields.
func (x *explorer) tryAfter(ctx context.Context, o, after *operation, typed manifest.Request, n int) (furthest attemptResult, _ error) {
	if o.after = after; !x.hasValuesFor(o, after.chain()) {
		return furthest, nil
	}
	for i, variants := 0, []manifest.Request{typed}; i < len(variants); i++ {
		*o.last() = variants[i]
		result, err := x.attempt(ctx, o)
		if err != nil {
			return furthest, err
		}
		if result.kind == worked {
			x.operations = append(x.operations, o)
			return result, nil
		}
		if result.kind > furthest.kind {
			furthest = result
		}
		// The order's token must stay in its row, or no query and no event would name the order any more.
		if withToken, ok := request.WithTokenAfter(variants[i], result.newName); ok && result.kind == lostName {
			variants = slices.Insert(variants, i+1, withToken)
		} else if i == 0 && (result.kind == workedOnce || result.kind == refused && n < x.sentBeforeOrders) {
			variants = append(variants, withOwnValues(typed, n+1)...)
		}
	}
	return furthest, nil
}

// withOwnValues returns the request with a new value in each field, and in all of them. A field may have to be unique.
func withOwnValues(r manifest.Request, n int) (variants []manifest.Request) {
	fields := request.Fields(r)
	for _, f := range fields[:min(len(fields), maxTriedFields)] {
		variants = append(variants, request.WithOwnValues(r, n, f))
	}
	if len(fields) > 1 {
		variants = append(variants, request.WithOwnValues(r, n, fields...))
	}
	return variants
}

// resultKind says how far an attempt got. A later kind tells the user more.
type resultKind int

const (
	notTried resultKind = iota
	refused
	changedNothing
	workedOnce
	lostName
	addedOrder
	withdrewEvent
	worked
)

type attemptResult struct {
	kind resultKind
	why  string
	// newName is what has replaced the order's token.
	newName string
}

// attempt sends the operation for orders that have gone through its prerequisite.
func (x *explorer) attempt(ctx context.Context, o *operation) (result attemptResult, _ error) {
	if err := x.prepareOrders(ctx, o.after, sampleCount); err != nil {
		return result, err
	}
	orders := slices.Clone(o.after.orders[:sampleCount])
	for i, order := range orders {
		renewVersions(order.exchanges)
		refusal, err := x.send(ctx, order, o.requests)
		if err != nil {
			return result, err
		}
		// An order serves the next attempt only if nothing has happened to it.
		if last := order.Steps[len(order.Steps)-1]; refusal == nil || last.Answered > last.Start {
			o.after.orders = slices.DeleteFunc(o.after.orders, func(other *trackedOrder) bool { return other == order })
		}
		if refusal != nil && i > 0 {
			return attemptResult{kind: workedOnce, why: "it worked for one order, and for the next " + describeRefusal(refusal)}, nil
		} else if refusal != nil {
			return attemptResult{kind: refused, why: "it worked neither on a new order nor after an earlier operation: the service " + refusal.What +
				"; correct the request, or list the one that it needs before it"}, nil
		}
	}
	return x.judgeAttempt(ctx, o, orders)
}

// judgeAttempt says whether the request, which the service has taken for the orders, can be an operation.
func (x *explorer) judgeAttempt(ctx context.Context, o *operation, orders []*trackedOrder) (result attemptResult, _ error) {
	if err := x.settle(ctx, orders); err != nil {
		return result, err
	}
	study, err := x.study(ctx)
	if err != nil {
		return result, err
	}
	setOperation(orders, o.name)
	added := study.AddedOrders(&orders[0].Timeline)
	o.changes = study.ChangedTable(o.name)
	switch newName := study.OverwrittenName(&orders[0].Timeline); {
	case orders[0].ID != "" && slices.ContainsFunc(added, func(name string) bool { return name != orders[0].ID }):
		result = attemptResult{kind: addedOrder, why: "it needs one order and creates another, which a manifest cannot express"}
	case newName != "" && isInRequest(newName, *o.last()):
		result = attemptResult{lostName, "it overwrites the order's token; put {{.Order}} into the field that it changes", newName}
	case o.changes == "":
		result = attemptResult{kind: changedNothing, why: "no single commit before its answer changed a row of the order, except perhaps in the outbox"}
	default:
		o.takeSample(orders, orders[0].exchanges[len(orders[0].exchanges)-len(o.requests):])
		o.addsRowToOrders = len(added) > 0
		return attemptResult{kind: worked}, nil
	}
	setOperation(orders, "")
	return result, nil
}

func isInRequest(value string, r manifest.Request) bool {
	_, hasValue := request.WithTokenAfter(r, value)
	return hasValue
}

// setOperation says to which operation the last step of the orders belongs.
func setOperation(orders []*trackedOrder, name string) {
	for _, order := range orders {
		order.Steps[len(order.Steps)-1].Operation = name
	}
}
