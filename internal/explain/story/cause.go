package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/properties"
)

// Cause is a kind of bug that can be recognized in a history. What describes the bug, and Mend says how to fix it.
type Cause struct {
	Name string `json:"name"`
	What string `json:"what"`
	Mend string `json:"mend"`
}

// causeChecks holds the checks of all roles for one violation.
type causeChecks struct {
	noun      brokers.Noun
	database  databases.Descriptor
	app       appChecks
	publisher publisherChecks
	consumer  consumerChecks
	errors    errorChecks
	recovery  recoveryChecks
	restart   restartChecks
	backlog   backlogChecks
	setup     setupChecks
	probes    probeResults
	poison    poisonChecks
	rows      rowChecks
	handlers  handlerChecks
	operation operationChecks
}

func newCauseChecks(t *orderTrace, v properties.Violation, probes probeResults) causeChecks {
	c := causeChecks{noun: t.view.Noun, database: t.view.Database, app: appChecks{t}, publisher: newPublisherChecks(t), consumer: newConsumerChecks(t, v), probes: probes}
	c.errors = errorChecks{t, c.publisher, c.consumer, findServerError(t, c)}
	c.errors.noun, c.errors.database = c.noun, c.database
	c.backlog = backlogChecks{c.errors}
	c.recovery = recoveryChecks{c.publisher, probes}
	c.operation = operationChecks{t, v.Summary}
	c.restart = restartChecks{t, probes}
	c.poison, c.rows = poisonChecks{t}, rowChecks{c.publisher, v.Summary}
	c.setup = setupChecks{t, c.publisher, c.errors}
	c.handlers = handlerChecks{t, c.publisher, t.view.FindEffectWrites()}
	return c
}

// These constants name the causes whose texts get details from the history.
const (
	noTimeout             = "no-timeout"
	stoppedForGood        = "stopped-for-good"
	crashLoop             = "crash-loop"
	rowLeftOut            = "row-left-out"
	noOutboxRow           = "no-outbox-row"
	markedWithoutAck      = "marked-without-ack"
	ackBeforeEffect       = "ack-before-effect"
	gaveUpAfterError      = "gave-up-after-error"
	stoppedAfterError     = "stopped-after-error"
	requestKeepsFailing   = "request-keeps-failing"
	okAfterError          = "ok-after-error"
	noRollback            = "no-rollback-after-error"
	idleAfterError        = "idle-after-error"
	repeatApplied         = "repeat-applied"
	positionBeforePublish = "position-before-publish"
	twoTransactions       = "two-transactions"
	outboxWriteFails      = "outbox-write-fails"
	outboxWriteRolledBack = "outbox-write-rolled-back"
	staleApplied          = "stale-event-applied"
)

// causeRule says that a violation of the property has this cause if the function matches returns true.
type causeRule struct {
	property string
	matches  func() bool
	Cause
}

// causeRules returns all rules, in the order in which they are tried.
func causeRules(c causeChecks) []causeRule {
	jobs := jobChecks{c.publisher, c.consumer}
	return slices.Concat(resentChecks{c.app.trace}.causeRules(), jobs.rulesFirst(), c.app.rulesOfRoutes(), c.operation.rulesFirst(), failoverChecks{c.app.trace}.causeRules(), c.setup.rulesFirst(), repeatChecks{c.rows}.causeRules(), receiverChecks{c.app.trace}.causeRules(c.database.Noun),
		callChecks{settlementChecks{c.consumer}}.causeRules(), transactionChecks{c.app, c.publisher, c.consumer}.causeRules(), generalRules(c), c.setup.rulesLast(), sagaChecks{c.app.trace}.causeRules(),
		settlementChecks{c.consumer}.causeRules(), unpublishedChecks{c.publisher}.causeRules(c.database.Noun), duplicateChecks{c.rows}.causeRules(), c.app.directSendRules(), rulesForOtherDestinations(c.app.trace), jobs.rulesLast(),
		repeatChecks{c.rows}.rulesLast())
}

// generalRules returns the rules for any trial, in the order in which they are tried. Each check requires complete evidence,
// because reporting a wrong cause wastes more of the user's time than reporting no cause. A new rule goes after the
// others of its property, because lists of known failures rely on a violation keeping its cause.
func generalRules(c causeChecks) []causeRule {
	app, publisher, consumer := c.app, c.publisher, c.consumer
	const lost, ghost, once = properties.NoLostEvent, properties.NoGhostEvent, properties.AppliedOnce
	const recordWithEffect = "Insert the event's own id and the consumer's name under a unique key, in the same transaction as the effect."
	reconnect := reconnectChecks{publisher, consumer, c.probes}
	timeout := noTimeoutCause()
	position := Cause{positionBeforePublish, fmt.Sprintf("The relay confirms the slot's position before the %s has the event.", c.noun), fmt.Sprintf("Confirm a transaction only when the %s has acknowledged all of its events.", c.noun)}
	loop := crashLoopCause()
	gaveUp := Cause{gaveUpAfterError, "The role gives up on the event after a server's error, and never tries it again.", "Check the status of every answer, and retry after every error that can pass. Set aside only an event that can never succeed."}
	keepsFailing := Cause{requestKeepsFailing, "The server refuses the same request again and again, so the role makes no progress.", "Change the request so that it can succeed in this state. Repeating it is not enough."}
	db, readOnlyCode := c.database.Noun, string(c.database.Code(databases.ReadOnly))
	readOnly := Cause{"read-only-connection-kept", "The role keeps a connection on which " + db + " refuses every write with the error " + readOnlyCode + ", as a former primary does.", "Close the connection after the error " + readOnlyCode + ", and remove it from the pool. A new connection reaches the new primary."}
	aborted := Cause{noRollback, "After an error the role goes on in the aborted transaction, in which Postgres refuses every statement with the error 25P02.", "Roll back after every error, or close the connection."}
	idle := Cause{idleAfterError, "After a server's error the role keeps running, but does not take up its work until it is restarted.", "Do not let an error end the loop or the task. Try again, or exit the process when that task ends."}
	late := Cause{"due-too-late", "A lease or a retry delay in a row ends long after the delivery deadline.", "Shorten the lease or the delay, or state a longer drain in the manifest."}
	lateOnClock := Cause{late.Name, "A lease, a retry delay or a timer ends long after the delivery deadline.", late.Mend}
	noRow := noRowCause()
	hangs := func() bool {
		return c.probes.cameAfterRestart() && app.trace.neverRepeatsSilencedRequest()
	}
	idlesAfterRefusal := func() bool { return c.probes.cameAfterRestart() && c.errors.neverRepeatsRefusedRequest() }
	storedNewID := func() bool { return consumer.storedIDsOfCopies() != nil }
	rules := []causeRule{
		// A pool may replace such a connection by chance while the time is moved, which would look like the end of a lease.
		{lost, c.errors.keepsReadOnlyConnection, readOnly},
		{once, c.errors.keepsReadOnlyConnection, readOnly},
		{properties.ComesToRest, c.errors.keepsReadOnlyConnection, readOnly},
		{lost, c.probes.cameWhenDue, late}, // an event that came is not explained by a cause of its loss
		// The worker's own report is better evidence than its traffic. No earlier release had such a report.
		{lost, func() bool { return c.probes.failureOfRestartedTask() != "" }, taskFailedCause()},
		{lost, publisher.inCrashLoop, loop},
		{lost, c.restart.hasNoQueueLeft, notMadeAgainCause(c.noun)},
		{lost, c.restart.stoppedWorking, stoppedAfterRestartCause()},
		{lost, publisher.droppedAsDuplicate, Cause{"taken-for-a-repeat", fmt.Sprintf("The %s treats the event as a duplicate of another message, so it acknowledges and drops it.", c.noun), "Give each event its own deduplication id or sequence number. Do not share one within a batch or a customer."}},
		{lost, app.omittedOutboxRow, rowLeftOutCause()},
		{lost, app.hasNoOutbox, noRow},
		{lost, publisher.markedSentBeforePublish, Cause{markedBeforePublish, fmt.Sprintf("The row is marked as sent before the %s has the event.", c.noun), "Publish, wait for the acknowledgement, then mark the row. A claim on a row must expire."}},
		{lost, publisher.markedSentBeforeBrokerCommit, Cause{"marked-before-broker-commit", "The row is marked as sent while its event is still in an open broker transaction.", fmt.Sprintf("Commit the %s transaction first, then mark the row.", c.noun)}},
		publisher.markedForSomeRule(),
		{lost, c.errors.publisherGaveUpAfterRefusal, gaveUp}, // only an injected error matches, so no earlier violation changes its cause
		{lost, publisher.markedSentWithoutAck, Cause{markedWithoutAck, fmt.Sprintf("The row is marked as sent although the %s never acknowledged the event.", c.noun), fmt.Sprintf("Mark only the rows that the %s has acknowledged, and retry the others.", c.noun)}},
		{lost, publisher.rowLeaseNeverExpires, Cause{"claim-never-ends", "A relay claimed the row before the fault, and no relay picks it up again.", "Let claims expire, in a loop that continues after errors. Do not let a crash use up the last attempt."}},
		{lost, publisher.skippedLateCommit, Cause{"late-commit-skipped", "The relay skips a row that commits after a newer row.", "Select all rows that are not marked as sent. Ids and timestamps are not in commit order."}},
		{lost, publisher.resumedStreamPastOrder, Cause{"stream-resumed-past-event", "The relay starts its replication stream again beyond an event that it has neither published nor confirmed.", "Start at the slot's confirmed position, by asking for 0/0, and not at the last position that was received."}},
		{lost, publisher.confirmedPositionPastOrder, position},
		{lost, publisher.savedPositionPastOrder, position},
		{lost, publisher.readsSlotCreatedTooLate, Cause{"slot-made-too-late", "The replication slot is created after the order's commit, so it reads only later changes.", "Create one permanent slot before the first order, and never recreate it."}},
		{lost, publisher.waitsOnSilentLink, timeout},
		{lost, publisher.stoppedPolling, Cause{stoppedForGood, "After a broken connection the relay keeps running, but never queries " + db + " again.", "Do not let an error end or block the polling loop. Release what the loop holds and poll again, or exit the process."}},
		{lost, c.backlog.pollKeepsTimingOut, pollOutgrowsTimeout()},
		{lost, c.backlog.bundleIsTooLarge, bundleTooLarge(c.noun)},
		{lost, c.errors.publisherGaveUp, gaveUp},
		{lost, c.errors.staysInAbortedTransaction, aborted},
		{lost, c.errors.publisherKeepsFailing, keepsFailing},
		{lost, c.errors.publisherStopped, Cause{stoppedAfterError, "After a server's error the relay keeps running, but never queries " + db + " again.", "Do not let an error end the polling loop. Poll again, or exit the process."}},
		{lost, hangs, timeout},
		{lost, c.recovery.onlyWaitsForNotifications, noFallbackPoll()},
		reconnect.closedChannelRule(c.noun),
		{lost, c.recovery.publishesOnlyAfterRestart, publishingStopped()},
		{lost, c.recovery.deletedPendingRow, Cause{"deleted-unpublished", "The relay deletes a row whose event was never published.", "Let a cleanup delete only rows that are marked as sent, however old the others are."}},
		{lost, c.recovery.waitsForLockOfDeadProcess, Cause{"lock-never-released", "A killed relay leaves a lock in a table, and no relay can take that lock again.", "Let the lock expire, or use an advisory lock, which ends with its session."}},
		{lost, idlesAfterRefusal, idle},
		{lost, c.backlog.otherRoleDeletedRow, deletedByOtherRole()},
		{lost, c.recovery.staysBlocked, blockedForGood(c.noun)},
		{lost, publisher.pollsTablesWithoutRows, noRow},
		{ghost, app.committedRowBeforePublish, rowWithoutOrder()},
		{ghost, app.publishedBeforeCommit, publishedUncommitted()},
		{once, c.probes.cameWhenDue, late},
		{once, consumer.inCrashLoop, loop},
		{once, func() bool { return c.restart.hasNoSubscriptionLeft(consumer) }, notMadeAgainCause(c.noun)},
		{once, c.restart.stoppedWorking, stoppedAfterRestartCause()},
		{once, func() bool { return (consumer.name == "" || storedNewID()) && app.wroteRowTwice() }, Cause{"row-written-twice", "The app retries a transaction that had already committed, and adds a second outbox row for the order.", "Add the outbox row only if the order's row is new, or derive the event's id from the order."}},
		{once, func() bool { return consumer.name == "" && publisher.republishedWithNewID() || storedNewID() }, Cause{"new-id-for-a-repeat", "A republished event gets a new id, so no consumer can recognize it as a duplicate.", "Create the id when the row is written, and send the same id every time, even from a copy of the row."}},
		{once, consumer.deletedDedupRecord, Cause{"record-deleted", "The consumer deletes its deduplication record, and then handles a duplicate of the event.", "Keep the record as long as the event can be redelivered, including at startup and after an error."}},
		{once, consumer.appliedAgainAfterRedelivery, Cause{repeatApplied, "The consumer does not recognize a duplicate event, and applies it again.", fmt.Sprintf("Deduplicate by the event's own id, not by the id that the %s gives each copy, and not in memory. Insert that id and the consumer's name under a unique key, in the same transaction as the effect.", c.noun)}},
		{once, consumer.sharesDedupRecord, Cause{"record-shared", "The consumer mistakes another consumer's deduplication record for its own, and skips the event.", recordWithEffect}},
		{once, consumer.wroteDedupRecordBeforeEffect, Cause{"recorded-before-effect", "The consumer records the event as seen in one transaction, and applies it in another.", recordWithEffect}},
		settlementChecks{consumer}.deadLetterRule(),
		{once, c.errors.consumerGaveUpAfterRefusal, gaveUp},
		{once, consumer.ackedBeforeEffect, Cause{ackBeforeEffect, "The consumer acknowledges the message although its effect has not committed.", "Commit the effect first, then acknowledge. Never acknowledge after an error."}},
		{once, consumer.waitsOnSilentLink, timeout},
		{once, consumer.wasRemovedByBroker, Cause{"consumer-removed", fmt.Sprintf("The %s has removed the consumer's subscription, and the running process does not subscribe again.", c.noun), fmt.Sprintf("Subscribe again when the %s no longer knows the consumer. Keep the subscription for longer than any outage; in JetStream, that is inactive_threshold.", c.noun)}},
		{once, c.errors.consumerGaveUp, gaveUp},
		{once, c.errors.staysInAbortedTransaction, aborted},
		{once, c.errors.consumerKeepsFailing, keepsFailing},
		{once, hangs, timeout},
		{once, idlesAfterRefusal, idle},
		{once, func() bool { return app.trace.mistake.Kind == history.AppliedStale }, Cause{staleApplied, "The consumer lets an event overwrite the state that a newer event of the same customer has written.", "Store the event's version with the state, and change the state only for a higher version, in one statement."}},
		{properties.OKMeansCommitted, app.answeredAfterFailure, Cause{okAfterError, "The app answers ok although the order's transaction has failed.", "Check the result of every statement and of the commit, and answer with an error if one fails. A deferred commit must return its error too. If the answer's body does report the error, give the request the key success."}},
		{properties.OKMeansCommitted, app.answeredBeforeCommit, Cause{"ok-before-commit", "The app answers ok before " + db + " has confirmed the commit.", "Answer after the commit has returned. If the order is only accepted, answer with HTTP status 202."}},
		{properties.TakesOrders, c.errors.isReadOnlyError, readOnly},                    // the rule has checked that the app kept the connection
		{properties.PositionNeverPassesDelivery, func() bool { return true }, position}, // the rule checks exactly this bug
		{properties.PerCustomerOrder, publisher.publishedOutOfOrder, Cause{"published-out-of-turn", "The relay publishes an event while an earlier event of the same customer is still unpublished.", "Take only a customer's oldest unpublished row, even if that row is locked or has failed."}},
		{lost, c.probes.cameAsClockMoved, lateOnClock},
		{once, c.probes.cameAsClockMoved, lateOnClock},
	}
	// Poison explains more than the server's error that it brings about. No earlier release had poison orders.
	firstAboutErrors := slices.IndexFunc(rules, func(r causeRule) bool { return r.Name == gaveUpAfterError })
	return slices.Concat(slices.Insert(rules, firstAboutErrors, c.poison.causeRules(c.noun)...), c.rows.causeRules(),
		reconnect.causeRules(c.noun, db), pathChecks{publisher}.causeRules(noRow))
}

const (
	markedBeforePublish = "marked-before-publish"
	turnOnConfirms      = "Turn on publisher confirms for the channel, and wait for each. "
)

func publishedUncommitted() Cause {
	return Cause{"published-uncommitted", "The app publishes an event whose order has not committed.", useOneTransaction}
}

func noTimeoutCause() Cause {
	return Cause{noTimeout, "A call waits forever on a silent connection, or its timeout error ends the loop.", "Set a client-side timeout on every call, and reconnect when it expires."}
}

func crashLoopCause() Cause {
	return Cause{crashLoop, "Every restarted process exits because of the state that the fault left behind.", "Handle half-finished work at startup, and do not treat a duplicate as an error. The process's log shows where it exits."}
}

func rowWithoutOrder() Cause {
	return Cause{"row-without-order", "The outbox row commits, but its order does not.", "Write both on one connection, in one transaction, and under the same savepoint."}
}

func noFallbackPoll() Cause {
	return Cause{"no-fallback-poll", "The relay looks into the outbox only when it is notified, so an event that it misses waits for the next order.", "Also poll on a timer, and after every error."}
}

// anyDatabase has the words of a page that is about all databases.
func anyDatabase() databases.Descriptor {
	d := databases.Of(databases.Default)
	d.Noun = "the database"
	return d
}

// Causes lists every cause that a story can name.
func Causes() (list []Cause) {
	for _, rule := range slices.Concat(causeRules(causeChecks{database: anyDatabase()}), handlerChecks{}.rulesForLoss(), handlerChecks{}.rulesForWrongEffects(), alarmChecks{}.causeRules()) {
		if !slices.Contains(list, rule.Cause) {
			list = append(list, rule.Cause)
		}
	}
	return list
}

// findCause returns the cause of the first rule that matches, or nil.
func findCause(t *orderTrace, c causeChecks) *Cause {
	rules := c.handlers.rulesFor(causeRules(c))
	// The checks need the commits from the Postgres WAL. The wire alone can show only that a role which a probe
	// revived was waiting on a silent connection, and when the app answered.
	if !slices.ContainsFunc(t.view.Readings(history.LedgerCommits), func(e *history.Event) bool { return e.Ledger.Unread == "" }) {
		return firstMatch(t, c, slices.DeleteFunc(rules, func(r causeRule) bool {
			return (r.Name != noTimeout || !t.cameInTheEnd) && r.property != properties.OKMeansCommitted
		}))
	}
	if t.state != nil {
		return firstMatch(t, c, rulesForState(t, rules))
	}
	// The checks for a lost event have two limits. They cannot distinguish the events of one order. They also do
	// not know what the broker did with an event after acknowledging it.
	acknowledged := t.publishes.Any(func(x *history.Exchange) bool { return x.Succeeded() && x.Message().Transaction == "" })
	if t.property == properties.NoLostEvent && (len(t.orderCommits) == 0 || acknowledged && !c.publisher.droppedAsDuplicate() && !c.restart.hasNoQueueLeft() || t.ledgers.hasEvent(t.order)) {
		return firstMatch(t, c, slices.Concat(c.operation.rulesFirst(), sagaChecks{t}.causeRules(), c.app.directSendRules())) // these count the rows and the events
	}
	return firstMatch(t, c, rules)
}

// rulesForState returns the rules that can explain a state that differs. The others need the effects of a single event.
func rulesForState(t *orderTrace, all []causeRule) (rules []causeRule) {
	holdsByName := map[string]bool{
		crashLoop:       t.inCrashLoop(t.owingRole),
		noTimeout:       t.outcome != "" && t.waitsOnSilentLink(t.owingRole),
		repeatApplied:   t.mistake.Kind == history.AppliedTwice,
		ackBeforeEffect: t.mistake.Kind == history.AckedNotApplied && t.firstFault(faults.Consumer) != nil,
	}
	for _, r := range all {
		if holdsByName[r.Name] {
			r.matches = func() bool { return true }
			rules = append(rules, r)
		} else if r.Name == staleApplied || t.outcome != "" && slices.Contains([]string{noTimeout, stoppedAfterRestart, idleAfterError, notSubscribedAgain}, r.Name) {
			rules = append(rules, r)
		}
	}
	return rules
}

// firstMatch returns the cause of the first rule that matches, with the details that the history has for it.
func firstMatch(t *orderTrace, c causeChecks, rules []causeRule) *Cause {
	i := slices.IndexFunc(rules, func(r causeRule) bool { return r.property == t.property && r.matches() })
	if i < 0 {
		return nil
	}
	cause := &rules[i].Cause
	if t.isAboutCopies() && t.property == properties.OneEventPerChange {
		cause.Mend += " " + resentChecks{t}.whyOnlyWarning()
	}
	switch cause.Name {
	case noTimeout:
		cause.Mend = strings.TrimSpace(cause.Mend + " " + t.silentClientAdvice())
	case noOutboxRow:
		if (resentChecks{t}).servedRetry() > 0 { // a retry that finishes the work needs no outbox
			*cause = retrySkippedCause()
		} else if pending := t.ledgers.pendingCount; pending != nil && *pending > 0 && c.probes.cameWithNextOrder() {
			*cause = noFallbackPoll() // the event has waited in the database, such as in a log behind a cursor
		} else if (jobChecks{c.publisher, c.consumer}).endedWithoutOutboxRow() {
			*cause = jobWithoutEvent()
		} else if t.view.ChangesOrder(t.order) {
			c.operation.explainMissingRow(cause)
		} else if c.publisher.pollsTablesWithoutRows() {
			cause.What = "No transaction writes a row for the order into a table that the relay polls."
			cause.Mend = "Write the outbox row in the transaction of the order, or in the one that takes the event from an earlier table. Check that this write is saved."
		} else if (pathChecks{c.publisher}).lacksOutboxRow() && len(t.faults) > 0 && t.faults[0].At > t.orderCommit.At {
			cause.What = "The order commits first, and the fault comes before the later transaction that writes its outbox row."
			cause.Mend = "Write the outbox row in the transaction of the order."
		}
	case positionBeforePublish:
		if !c.database.HasSlots {
			cause.What = fmt.Sprintf("The relay saves its position in the %s before the %s has the event.", c.database.LogName, c.noun)
			cause.Mend = fmt.Sprintf("Save the position of a transaction only when the %s has acknowledged all of its events.", c.noun)
		}
	case consumerDualWrite:
		sagaChecks{t}.nameConsumerIn(cause)
	case twoTransactions, outboxWriteFails, outboxWriteRolledBack:
		c.rows.nameConsumerIn(cause)
	case retriesRunOut:
		cause.What += c.publisher.attempts().describe()
	case deadLettered:
		settlementChecks{c.consumer}.nameQueueIn(cause)
	case messageRejected, ackAfterError, deliveriesRunOut:
		cause.What += settlementChecks{c.consumer}.describeAttempts()
	case ackBeforeEffect, gaveUpAfterError:
		settlementChecks{c.consumer}.addSettlementTo(cause)
		c.errors.addTo(cause)
	case leftUnsettled:
		if brokers.Of(t.view.Trial.Destination).MayBeCache { // a restart brings no message back
			cause.Mend = "Take back the unacknowledged messages at startup and on a timer, as XAUTOCLAIM does for a stream. Nothing else delivers them again."
		}
	case okAfterError:
		c.app.explainEmptyAnswerOfSpring(cause)
		c.errors.addTo(cause)
	case taskFailed:
		cause.What += " The worker reports: " + c.probes.failureOfRestartedTask()
	case stoppedAfterRestart:
		c.restart.addNoticeTo(cause)
	case repeatApplied: // the name stays, because lists of known failures have it
		if t.state != nil {
			cause.Mend += " A consumer that keeps only the latest version can instead skip each event whose version is not higher."
		} else if c.consumer.unequalCopies() != nil {
			cause.What = "The consumer applies several copies of one event. The copies differ, and event.id names only the order, so the history does not show whether they have an id in common."
			cause.Mend = "Compare the copies. If the event's own id differs, create it when the row is written. If it is the same, let the consumer deduplicate by it, in the same transaction as the effect."
		}
	case stoppedForGood: // a relay that the next order woke keeps this name, because lists of known failures have it
		if c.recovery.onlyWaitsForNotifications() {
			cause.What, cause.Mend = noFallbackPoll().What, noFallbackPoll().Mend
		} else if c.recovery.listensAgainAfterCommit() {
			cause.What = "The relay reads only when it is notified, and it was not listening when the row committed."
			cause.Mend = "Read all unsent rows after each LISTEN, and also on a timer."
		} else if c.probes.cameWithNextOrder() {
			cause.What, cause.Mend = "After a broken connection the relay keeps running, but does not query "+c.database.Noun+" until the next order.", "Poll again soon after every error."
		}
	case markedBeforePublish:
		// A client that waits for no answer may send from its buffer after the mark, although the code publishes first.
		if c.publisher.publishesWithoutConfirms() {
			cause.What = fmt.Sprintf("The row is marked as sent although the %s has not confirmed the event.", c.noun)
			cause.Mend = turnOnConfirms + "Mark the row only after that."
		}
	case markedWithoutAck: // the name stays, because lists of known failures have it
		if c.publisher.gaveUpAfterAttempts() {
			cause.What = fmt.Sprintf("After failed attempts the row is given up or marked as sent, although the %s never acknowledged the event.", c.noun) + c.publisher.attempts().describe()
			cause.Mend = "Retry for as long as an outage can last. If giving up is the design, say so with limits.gives-up."
		} else if c.publisher.publishesWithoutConfirms() {
			cause.Mend = turnOnConfirms + cause.Mend
		}
		c.errors.addTo(cause)
	case crashLoop, rowLeftOut, rowNeverMarked, stoppedAfterError, requestKeepsFailing, noRollback, idleAfterError:
		c.errors.addTo(cause)
	}
	c.consumer.nameSettingIn(cause)
	return cause
}
