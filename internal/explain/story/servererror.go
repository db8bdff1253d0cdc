package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// minRepeatedErrors is how often a request must fail before a story says that it keeps failing.
const minRepeatedErrors = 3

// serverError is an error with which a server answered the role while the role worked on the order. The zero value
// means that the history shows no such error.
type serverError struct {
	// Exchange is the last request that got the error.
	*history.Exchange
	// count is how often the same request got the error.
	count int
	// hitOtherWork is true for an injected error that the role did not get while it worked on the order.
	hitOtherWork bool
	noun         brokers.Noun
	database     databases.Descriptor
}

func (e serverError) exists() bool { return e.count > 0 }

func (e serverError) text() string { return strings.TrimSuffix(firstLine(e.Answer.Wire.Error), ".") }

// isOwnError reports whether the server refused a request that does work, and not merely because of an earlier error.
func isOwnError(x *history.Exchange) bool {
	return x.Refused() && x.ErrorCode() != transactionAbortedCode && !x.SentLabel().IsConnectionSetup()
}

// lastError returns the last error among the exchanges.
func lastError(list history.Exchanges) (e serverError) {
	for _, x := range slices.Backward(list) {
		switch {
		case !isOwnError(x):
		case !e.exists():
			e = serverError{Exchange: x, count: 1}
		case x.SentLabel() == e.SentLabel() && x.ErrorCode() == e.ErrorCode():
			e.count++
		}
	}
	return e
}

// findServerError returns the error that is most likely to explain the violation. An injected error counts even if it
// hit the work for another order, because it may have ended the role's work for all later ones.
func findServerError(t *orderTrace, c causeChecks) serverError {
	lacksEvent := t.property == properties.NoLostEvent && !t.publishes.Any((*history.Exchange).Succeeded) && !c.app.omittedOutboxRow()
	isMissing := lacksEvent || t.property == properties.AppliedOnce && c.consumer.lacksOutput
	if e := findErrorOfOrder(t, c); e.exists() || !isMissing {
		return e
	}
	e := lastError(t.injectedErrors())
	e.hitOtherWork = true
	return e
}

// findErrorOfOrder returns the last error that a role got while it worked on the order.
func findErrorOfOrder(t *orderTrace, c causeChecks) serverError {
	switch {
	case t.property == properties.NoGhostEvent && !slices.Contains(t.view.Trial.Aborts, t.order), t.property == properties.OKMeansCommitted, t.property == properties.TakesOrders:
		return lastError(c.app.statementsOfCall())
	case t.property == properties.AppliedOnce && c.consumer.lacksOutput:
		return lastError(c.consumer.statementsForDeliveries())
	case t.property == properties.ComesToRest: // the mark may be what fails
		return lastError(c.publisher.statementsThatNeverSucceeded())
	case t.property != properties.NoLostEvent:
		return serverError{}
	case c.app.committedOnlyOrderRow() && len(t.publishes) == 0 && lastError(c.app.statementsOfCall()).exists():
		return lastError(c.app.statementsOfCall())
	case len(t.publishes) > 0:
		return lastError(t.publishes)
	}
	return lastError(c.publisher.statementsThatNeverSucceeded())
}

// sentence quotes the error. It returns "" if there is none.
func (e serverError) sentence() string {
	if !e.exists() {
		return ""
	}
	when := "At " + timestamp(e.Answer.At) + " " + e.server()
	if e.count > 1 {
		when = fmt.Sprintf("Until %s, %s in all, %s", timestamp(e.Answer.At), formatRepeatCount(e.count), e.server())
	}
	return fmt.Sprintf("%s refused %q of %s with %s.", when, e.SentLabel(), e.Instance(), e.description())
}

// description quotes the error, and says so if outboxtest has injected it.
func (e serverError) description() string {
	if e.isInjected() {
		return "the injected error " + e.text()
	}
	return "the error " + e.text()
}

func (e serverError) server() string {
	if e.Server() == faults.Postgres {
		return e.database.Noun
	}
	if e.IsCall() {
		return history.NounOf(&history.Trial{}, e.Link.Server).The()
	}
	return e.noun.The()
}

// addTo adds the error to a cause that depends on it, with advice for the errors that outboxes often meet.
func (e serverError) addTo(c *Cause) {
	if !e.exists() {
		return
	}
	c.What += fmt.Sprintf(" Here %s answered with %s.", e.server(), e.description())
	switch databases.MeaningOf(e.ErrorCode()) {
	case databases.Deadlock, databases.Conflict, databases.LockTimeout:
		c.Mend += " This error comes from a conflict with another transaction, so run the whole transaction again."
	case databases.Cancelled:
		if e.isInjected() {
			c.Mend += " A timeout or an administrator can cancel any statement, so run the whole transaction again."
		} else {
			c.Mend += " This error means that the statement was cancelled, usually by " + e.database.StatementTimeout + ". Its cost must not grow with the backlog."
		}
	case databases.ReadOnly:
		c.Mend += " This error means that the server or the session is read-only, so open a new connection."
	}
	switch e.ErrorCode() {
	case "21000":
		if !e.isInjected() {
			c.Mend += " This error means that the statement met several rows where it allows only one."
		}
	case string(brokers.TooManyRequests), string(brokers.InternalServerError), string(brokers.ServiceUnavailable):
		if e.Answer.Wire.RefusedWith == e.ErrorCode() { // NATS has a status 503 too, but names that refusal otherwise
			c.Mend += " Only a status of 2xx acknowledges, and many HTTP clients return any other status without an error. The statuses 429 and 5xx can pass."
		}
	case "nack":
		c.Mend += " A nack means that a queue did not take the message, for example because the queue is full."
	}
}

// errorChecks holds the checks for bugs in how a role handles the server's error.
type errorChecks struct {
	trace     *orderTrace
	publisher publisherChecks
	consumer  consumerChecks
	serverError
}

// publisherGaveUp reports whether the broker refused every publish of the event, and the publisher then took the row
// out of the outbox.
func (c errorChecks) publisherGaveUp() bool {
	p := c.publisher
	return c.exists() && c.SentKind() == label.KindPublish && len(p.outboxRowUpdates) > 0 && p.lastUpdate.At > c.SentAt() && c.trace.ledgers.nothingPending()
}

// publisherKeepsFailing reports whether the publisher was still sending the refused request when the wait ended.
func (c errorChecks) publisherKeepsFailing() bool {
	return c.exists() && c.ArrivedFrom(c.publisher.role) && c.keepsFailing()
}

// keepsFailing ignores an injected error, because no change to the request would avoid it.
func (c errorChecks) keepsFailing() bool {
	return !c.isInjected() && c.count >= minRepeatedErrors && c.SentAt() > c.trace.secondHalfOfWait()
}

// publisherStopped reports whether the error was the end of the relay's work: in the second half of the wait it got no reply at all.
func (c errorChecks) publisherStopped() bool {
	t := c.trace
	return c.exists() && c.ArrivedFrom(faults.Relay) && !t.exchanges.UseReplication() &&
		t.exchanges.HaveNoReplySince(c.Instance()+"/", t.secondHalfOfWait()) && c.SentAt() < t.secondHalfOfWait() &&
		!t.exchanges.Any(func(x *history.Exchange) bool {
			return x.Instance() == c.Instance() && x.SentAt() > c.Answer.At && x.IsStatement(label.KindSelect) && x.Succeeded()
		})
}

// consumerGaveUp reports whether the consumer settled the last delivery for good after an error other than a duplicate key.
func (c errorChecks) consumerGaveUp() bool {
	if !c.exists() || c.hitOtherWork || c.SentAt() <= c.consumer.lastDelivery().SentAt() {
		return false
	}
	return !c.consumer.foundDedupRecord() && (c.consumer.settledWithoutOutput() || c.consumer.discardedLastDelivery())
}

// consumerKeepsFailing reports whether the same error still followed the deliveries when the wait ended.
func (c errorChecks) consumerKeepsFailing() bool {
	return c.exists() && !c.ErrorMeans(databases.DuplicateKey) && c.keepsFailing()
}

// statementsThatNeverSucceeded returns the publisher's refused statements since the order's commit that never
// succeeded again. If the publisher's other statements go on succeeding, only a statement that reads or claims outbox
// rows counts, because a job that cleans up or collects metrics may fail without harm.
func (p publisherChecks) statementsThatNeverSucceeded() (list history.Exchanges) {
	// firstRefused holds the first refusal of each statement since its last success.
	firstRefused, lastWorkAt := map[label.Label]time.Duration{}, time.Duration(0)
	for _, x := range p.trace.exchanges {
		switch {
		case !x.ArrivedFrom(p.role) || x.Server() != faults.Postgres || x.SentAt() < p.trace.orderCommit.At:
		case x.Refused():
			list, firstRefused[x.SentLabel()] = append(list, x), cmp.Or(firstRefused[x.SentLabel()], x.SentAt())
		case x.Succeeded():
			delete(firstRefused, x.SentLabel())
			if x.SentLabel().HasObject() && x.SentKind() != label.KindRollbackTo {
				lastWorkAt = x.SentAt()
			}
		}
	}
	return slices.DeleteFunc(list, func(x *history.Exchange) bool {
		since, stillRefused := firstRefused[x.SentLabel()]
		needsOutbox := p.usesOutboxTable(x) && x.SentKind() != label.KindDelete
		return !stillRefused || x.SentAt() < since || lastWorkAt > since && !needsOutbox
	})
}

// statementsForDeliveries returns the statements that a consumer's process sent while it held a delivery of the event.
// A delivery is held until the process settles it.
func (c consumerChecks) statementsForDeliveries() (list history.Exchanges) {
	held, next := map[string]*history.Exchange{}, 0
	for _, x := range c.trace.exchanges {
		delivery, holds := held[x.Instance()]
		switch {
		case next < len(c.deliveries) && x.First == c.deliveries[next].First:
			held[x.Instance()] = x
			next++
		case !holds:
		case x.Server() == faults.Postgres, x.IsCall():
			list = append(list, x)
		case x.SentKind().SettlesDelivery() && c.refersTo(x, delivery):
			delete(held, x.Instance())
		}
	}
	return list
}

// discardedLastDelivery reports whether the consumer rejected the last delivery, and the broker holds nothing for it any more.
func (c consumerChecks) discardedLastDelivery() bool {
	t := c.trace
	return !slices.ContainsFunc(t.view.LatestReading(history.LedgerBroker).Broker, history.Backlog.Holds) && t.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentKind().SettlesDelivery() && x.SentKind() != label.KindAck && x.Arrival() != nil && c.refersTo(x, c.lastDelivery())
	})
}
