package route

import (
	"fmt"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const clerk, deputy faults.Role = "consumers.clerk", "consumers.deputy"

// lessonServedBy gives the one event to each of the programs, which all write an invoice.
func lessonServedBy(programs ...faults.Role) Lesson {
	l := shopLesson(1)
	delivery, invoice := l.Delivered[0], l.Commits[1]
	l.Delivered, l.Commits = nil, l.Commits[:1]
	for _, program := range programs {
		delivery.Program, invoice.Program = program, program
		l.Delivered, l.Commits = append(l.Delivered, delivery), append(l.Commits, invoice)
	}
	return l
}

func TestOnlyAProgramWithoutItsOwnCopyStandsIn(t *testing.T) {
	wantEqual(t, "one queue", mustLearn(t, lessonServedBy(clerk)).MayStandIn(deputy, clerk), true)
	wantEqual(t, "two queues", mustLearn(t, lessonServedBy(clerk, deputy)).MayStandIn(deputy, clerk), false)
	forwarded := lessonServedBy(clerk, deputy)
	forwarded.Delivered[1].Topic, forwarded.Delivered[1].Body = "next", []byte(`{"type":"order.placed","order":"1001","step":2}`)
	wantEqual(t, "two topics", mustLearn(t, forwarded).MayStandIn(deputy, clerk), false)
	wantEqual(t, "for a program that got nothing", mustLearn(t, lessonServedBy(deputy)).MayStandIn(deputy, clerk), false)
}

func TestAListedEffectMayMoveToAStandIn(t *testing.T) {
	ofClerk, ofDeputy := placed+" -> consumers.clerk insert invoices", placed+" -> consumers.deputy insert invoices"
	for _, c := range []struct {
		owes   []string
		isLost bool
	}{{[]string{ofClerk}, false}, {[]string{ofClerk, ofDeputy}, true}, {[]string{placed + " -> consumers.clerk insert others"}, true}} {
		r := mustLearn(t, lessonServedBy(deputy))
		r.Owe(manifest.Route{Owes: c.owes})
		wantEqual(t, fmt.Sprint(c.owes), len(r.LostLines) > 0, c.isLost)
	}
}

func TestTwoProgramsThatDivideTheEventsOweTheSameWorkOnce(t *testing.T) {
	for table, want := range map[string]bool{"invoices": false, "others": true} {
		l, second := lessonServedBy(clerk), messageOf(6, `{"type":"order.placed","order":"1001","part":"second"}`)
		l.Sent = append(l.Sent, second)
		second.Program, second.At = deputy, 7
		l.Delivered = append(l.Delivered, second)
		l.Commits = append(l.Commits, commitOf(8, deputy, rowOf(outboxrow.Insert, table, "3002", "order_id", "1001")))
		wantEqual(t, table, slices.Contains(mustLearn(t, l).Entry().Owes, placed+" -> consumers.deputy insert "+table), want)
	}
}
