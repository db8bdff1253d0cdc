package story

import (
	"cmp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// transactionAbortedCode is PostgreSQL's error code for a statement in a transaction that has already failed.
const transactionAbortedCode = "25P02"

// commitAction describes a transaction from the Postgres WAL.
func (d diagram) commitAction(c history.Transaction) action {
	var orders []string
	for _, r := range c.Rows {
		orders = append(orders, r.Orders...)
	}
	slices.Sort(orders)
	effect, relevant := "committed "+d.trace.describeChanges(c.Commit)+inParentheses(slices.Compact(orders)), c.Names(d.trace.order)
	if name := consumerOf(c); name != "" {
		effect, relevant = effect+" as "+name, name == d.consumer.name && (relevant || len(orders) == 0)
	}
	if c.CommittedBy.IsCommitPrepared() {
		effect += " by COMMIT PREPARED" // another process may have written the rows
	}
	a := action{Step: Step{At: c.At, Who: c.CommittedBy.Instance(), From: string(c.CommittedBy.Role()), To: string(faults.Postgres), Text: effect}, serverChange: effect, isRelevant: relevant}
	if a.isBackground = d.trace.isBackground(c); !c.CommittedBy.ReplyDelivered() {
		a.Text += replyLostSuffix
	}
	return a
}

func inParentheses(orders []string) string {
	if len(orders) == 0 {
		return ""
	}
	return " (" + firstLine(strings.Join(orders, ", ")) + ")"
}

// exchangeAction describes an exchange for the diagram. The result show is true if the exchange changed something
// or failed.
func (d diagram) exchangeAction(x *history.Exchange) (a action, show bool) {
	name, sent := d.consumer.name, string(x.SentLabel())
	forOtherConsumer := name != "" && x.Message().Consumer != name && slices.Contains(d.trace.view.Trial.Consumers, x.Message().Consumer)
	a.serverChange, a.isRelevant = d.describeServerChange(x), x.MentionsOrder(d.trace.order) && !forOtherConsumer || d.consumer.mayBeAck(x)
	a.Step = Step{At: x.SentAt(), Who: x.Instance(), From: string(x.Role()), To: string(x.Server()), Text: cmp.Or(a.serverChange, "sent "+strconv.Quote(sent))}
	if x.SentKind() == label.KindDeliver || x.SentKind() == label.KindXLogData || x.Message().What == history.WirePush {
		a.From, a.To = a.To, a.From
	}
	switch {
	case d.isNoise(x), d.trace.isBackgroundInsert(x):
		return a, false
	case x.Arrival() == nil:
		a.Text, a.Mark, a.serverChange = "lost "+strconv.Quote(sent)+inParentheses(x.MentionedOrders())+" on the way", Lost, ""
	case x.Refused():
		a.Text, a.serverChange = "failed to "+sent+inParentheses(x.MentionedOrders())+": "+firstLine(x.Answer.Wire.Error), ""
		e := d.quotedError
		a.isQuoted = e.exists() && x.First == e.First
	case x.Answer != nil && !x.ReplyDelivered():
		a.Text += replyLostSuffix
	default:
		return a, a.serverChange != ""
	}
	return a, true
}

// isNoise reports whether the diagram should omit an exchange even if the exchange failed.
func (d diagram) isNoise(x *history.Exchange) bool {
	followsError := x.Refused() && strings.HasPrefix(x.Answer.Wire.Error, transactionAbortedCode)
	joinsGroup := x.ReplyDelivered() && x.SentLabel().IsConsumerGroupRequest() // Kafka refuses every first join
	return followsError || joinsGroup || x.SentLabel() == "" || x.SentKind() == label.KindPull || x.Refused() && d.abortsOtherOrder(x)
}

// abortsOtherOrder reports whether the exchange comes from an app whose latest call asked it to roll back another
// order. An app may cause an error on purpose to roll back.
func (d diagram) abortsOtherOrder(x *history.Exchange) bool {
	if x.Role() != faults.App || x.Server() != faults.Postgres {
		return false
	}
	calls := d.trace.view.Calls
	for _, e := range slices.Backward(calls[:sort.Search(len(calls), func(i int) bool { return calls[i].At > x.SentAt() })]) {
		if e.Call.Instance == x.Instance() {
			return e.Call.Op == history.OpAbort && e.Call.Order != d.trace.order
		}
	}
	return false
}

// describeServerChange says what an exchange does if it succeeds. It returns "" if the exchange changes nothing that others can see.
func (d diagram) describeServerChange(x *history.Exchange) string {
	t, consumers := d.trace, d.trace.view.Trial.Consumers
	orders := firstLine(strings.Join(x.MentionedOrders(), ", "))
	switch l := x.Label; {
	case orders != "" && x.Kind == label.KindPublish && x.Message().Batch != nil:
		return "added " + orders + " to a batch"
	case orders != "" && x.Kind == label.KindPublish && x.Message().Transaction != "":
		return "added " + orders + " to a broker transaction"
	case x.Kind == label.KindAMQPCommit && !x.FollowsPublishOrAck:
		return "committed an empty broker transaction"
	case x.Kind == label.KindAMQPCommit:
		return "committed a broker transaction"
	case x.Kind == label.KindPrepareTransaction:
		return "prepared a transaction"
	case x.Kind == label.KindRollbackPrepared:
		return "rolled back a prepared transaction"
	case orders != "" && x.Kind == label.KindPublish:
		return "published " + orders
	case x.IsCall() && x.Answer != nil && !x.ReplyDelivered():
		return "made a call to " + x.Link.Server.DestinationName()
	case x.Kind == label.KindPublish && x.Answer != nil && !x.ReplyDelivered():
		return "published a message that names no order"
	case orders != "" && x.Kind == label.KindXLogData:
		return "read " + orders + " from " + t.view.Database.StreamName
	case orders != "" && x.SentKind() == label.KindDeliver && len(consumers) > 1 && slices.Contains(consumers, x.Message().Consumer):
		return "received " + orders + " as " + x.Message().Consumer
	case orders != "" && x.SentKind() == label.KindDeliver:
		return "received " + orders
	case len(consumers) > 1 && d.consumer.isAck(x, d.consumer.deliveries):
		return "acknowledged " + t.order + " as " + d.consumer.name
	case d.consumer.mayBeAck(x):
		return "acknowledged " + t.order
	case l.DropsReplicationSlot() && l.IsOneStatement() && !l.IsIdle():
		return "dropped a replication slot"
	case x.Kind == label.KindNack && x.ArrivedFrom(faults.Consumer):
		return "rejected a message"
	case x.Kind == label.KindStartReplication && len(t.faults) > 0 && x.SentAt() > t.faults[0].At:
		return "started to read " + t.view.Database.StreamName + " again"
	case x.Kind == label.KindRollbackTo:
		return "rolled back to a savepoint"
	case x.Kind == label.KindStatus:
		return "confirmed a position on its slot"
	case l.CreatesReplicationSlot():
		return "created a replication slot"
	case x.Kind == label.KindRollback && (!x.ArrivedFrom(faults.App) && x.FollowsWorkToUndo || x.ArrivedFrom(faults.App) && t.isAboutRollbacks()):
		return "rolled back"
	case x.InsertsNothing():
		return "added no row with " + x.Message().Label
	case x.Kind == label.KindCommit && !x.ArrivedInTx && t.view.Database.ContinuesAfterError: // a deadlock has ended its transaction
	case len(t.view.Commits()) == 0 && x.Succeeded() && x.Answer.Wire.Ended == history.EndedCommit && !l.IsIdle():
		return "committed"
	}
	return ""
}
