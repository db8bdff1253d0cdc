package e2e

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/builtin/mutants/lastidcursor"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/targets"
)

// variations returns the targets that these tests define, each with its own Go functions as roles.
func variations() []targets.Target {
	return slices.Concat(oneRoleVariations(polling.Target()), []targets.Target{appRelays("app-relays", polling.Relay), scriptBesideCursor(), receiverOfOneAttempt()}, httpVariations(), namedVariations(), cdcVariations(),
		jetStreamVariations(), restartVariations(), handlerVariations(), consumerServiceVariations(), redisVariations(), wholeVariations())
}

// oneRoleVariations returns copies of the reference, each with one role replaced.
func oneRoleVariations(reference targets.Target) (list []targets.Target) {
	for _, v := range []struct {
		name, role string
		run        targets.RoleFunc
	}{
		{"relay-sleeps", targets.RoleRelay, sleepForever},
		{"relay-by-file", targets.RoleRelay, relayByFile},
		{"relay-in-tls", targets.RoleRelay, relayInTLS},
		{"relay-connects-for-seconds", targets.RoleRelay, connectForSeconds},
		{"app-makes-its-schema", targets.RoleApp, appMakesSchema},
		{"consumer-applies-nothing", targets.RoleConsumer, applyNothing},
		{"app-connects-past-the-proxy-for-a-moment", targets.RoleApp, connectForAMoment},
		{"app-makes-its-tables", targets.RoleApp, makeTables},
		{"relay-leases", targets.RoleRelay, leaseRows},
		{"relay-locks-in-redis", targets.RoleRelay, lockInRedis},
		{"relay-claims-by-function", targets.RoleRelay, claimByFunction(false)},
		{"relay-stops-after-an-error", targets.RoleRelay, claimByFunction(true)},
		{"relay-takes-over", targets.RoleRelay, takeOver},
		{"relay-marks-a-range", targets.RoleRelay, markRange},
		{"relay-empties-the-table-when-it-starts", targets.RoleRelay, emptyAtStart},
		{"relay-remembers-an-id-below-the-horizon", targets.RoleRelay, cursorBelowHorizon},
		{"app-watches-its-commit", targets.RoleApp, watchCommit},
		{"app-ignores-a-conflict", targets.RoleApp, placeDespiteConflicts(false)},
		{"app-retries-a-conflict", targets.RoleApp, placeDespiteConflicts(true)},
		{"relay-polls-on-after-an-error", targets.RoleRelay, pollUntil(func(error) bool { return false })},
		{"relay-exits-on-an-error", targets.RoleRelay, pollUntil(func(err error) bool { return err != nil })},
		{"relay-postpones-a-failed-row", targets.RoleRelay, postponeFailedRows},
		{"app-by-script", targets.RoleApp, followScript},
		{"app-begins-twice", targets.RoleApp, beginTwice},
		{"app-commits-on-two-connections", targets.RoleApp, commitTwice},
		{"app-caches-its-customer", targets.RoleApp, cacheCustomer},
		{"app-pools-its-statements", targets.RoleApp, poolStatements},
		{"app-gives-up-on-its-event", targets.RoleApp, giveUpOnEvent},
		{"app-shares-a-connection", targets.RoleApp, shareConnection},
		{"app-degrades-after-a-broken-start", targets.RoleApp, degradeAfterBrokenStart},
		{"relay-skips-after-a-broken-poll", targets.RoleRelay, skipAfterBrokenPoll},
		{"relay-counts-its-starts", targets.RoleRelay, countStarts},
		{"relay-begins-at-the-end", targets.RoleRelay, beginAtTheEnd},
		{"relay-begins-with-a-snapshot", targets.RoleRelay, snapshotFirst},
		{"relay-is-ready-after-its-backlog", targets.RoleRelay, publishBacklogBeforeReady(true)},
		{"relay-repeats-its-backlog", targets.RoleRelay, publishBacklogBeforeReady(false)},
		{"relay-loses-its-reaper", targets.RoleRelay, claimAndReap(true)},
		{"relay-keeps-its-reaper", targets.RoleRelay, claimAndReap(false)},
		{"app-stages-its-events", targets.RoleApp, stageEvents(0)},
		{"app-stages-its-events-and-answers-late", targets.RoleApp, stageEvents(300 * time.Millisecond)},
		{"relay-looks-back", targets.RoleRelay, lookBack},
		{"relay-has-a-half", targets.RoleRelay, publishPart(2)},
		{"relay-has-a-third", targets.RoleRelay, publishPart(3)},
		{"relay-locks-the-table", targets.RoleRelay, lockTable},
		{"relay-marks-by-order", targets.RoleRelay, markByOrder},
		{"relay-fans-out", targets.RoleRelay, fanOut(true)},
		{"relay-fans-out-carelessly", targets.RoleRelay, fanOut(false)},
		{"relay-asks-once-to-lead", targets.RoleRelay, publishAsLeader(false)},
		{"relay-asks-again-to-lead", targets.RoleRelay, publishAsLeader(true)},
		{"relay-counts-its-tries", targets.RoleRelay, giveUpAfterFiveTries},
		{"relay-counts-its-failed-polls", targets.RoleRelay, stopAfterFailedPolls},
		{"relay-doubles-its-pauses", targets.RoleRelay, doublePauses},
		{"relay-gives-up-on-what-another-tried", targets.RoleRelay, giveUpTried},
		{"relay-numbers-within-groups", targets.RoleRelay, numberInGroups},
		{"relay-reconnects-for-each-batch", targets.RoleRelay, sendWithoutKeepAlive(true)},
		{"relay-reconnects-and-ignores-entries", targets.RoleRelay, sendWithoutKeepAlive(false)},
		{"relay-has-no-timeout", targets.RoleRelay, pollWithoutTimeout(false)},
		{"relay-counts-on-tcp", targets.RoleRelay, pollWithoutTimeout(true)},
		{"relay-marks-when-it-is-stopped", targets.RoleRelay, stopGracefully(true)},
		{"relay-rolls-back-when-it-is-stopped", targets.RoleRelay, stopGracefully(false)},
		{"relay-marks-the-rest-when-it-is-stopped", targets.RoleRelay, finishCall(true)},
		{"relay-leaves-the-rest-when-it-is-stopped", targets.RoleRelay, finishCall(false)},
		{"relay-publishes-what-is-wanted", targets.RoleRelay, publishWanted},
		{"relay-counts-its-attempts", targets.RoleRelay, countAttempts},
		{"consumer-tidies", targets.RoleConsumer, tidyAndConsume},
		{"app-waits-for-the-broker", targets.RoleApp, publishBeforeAnswering},
		{"relay-claims-nothing", targets.RoleRelay, claimNothing},
		{"relay-claims-what-is-claimed", targets.RoleRelay, claimWithoutLock},
		{"relay-reads-doubles", targets.RoleRelay, encodeAgain(false)},
		{"relay-keeps-digits", targets.RoleRelay, encodeAgain(true)},
		{"relay-writes-avro", targets.RoleRelay, publishAsAvro(false)},
		{"relay-marks-and-writes-avro", targets.RoleRelay, publishAsAvro(true)},
		{"relay-skips-what-fails", targets.RoleRelay, skipWhatFails("")},
		{"relay-marks-what-fails", targets.RoleRelay, skipWhatFails(`UPDATE outbox SET published_at = now() WHERE id = $1`)},
		{"relay-deletes-what-fails", targets.RoleRelay, skipWhatFails(`DELETE FROM outbox WHERE id = $1`)},
		{"relay-rounds-its-ids", targets.RoleRelay, markByID[float64]},
		{"relay-truncates-its-ids", targets.RoleRelay, markByID[int32]},
		{"relay-keeps-its-ids", targets.RoleRelay, markByID[int64]},
		{"relay-waits-for-notifications", targets.RoleRelay, listenAndPoll(time.Hour)},
		{"relay-listens-and-polls", targets.RoleRelay, listenAndPoll(50 * time.Millisecond)},
		{"relay-locks-its-session", targets.RoleRelay, publishUnderSessionLock},
		{"relay-locks-its-transaction", targets.RoleRelay, publishUnderTransactionLock},
		{"relay-looks-for-its-database", targets.RoleRelay, lookForDatabaseAndRelay},
		{"relay-exits-on-a-lost-statement", targets.RoleRelay, exitOnLostStatement},
		{"relay-names-its-statements", targets.RoleRelay, pollByNamedStatement},
		{"relay-keeps-its-connection", targets.RoleRelay, pollOnOneConnection(unpublishedRowsSQL+" FOR UPDATE", false)},
		{"relay-drops-its-connection", targets.RoleRelay, pollOnOneConnection(unpublishedRowsSQL, true)},
		{"app-keeps-its-connection", targets.RoleApp, placeOnOneConnection},
		{"relay-sends-telemetry", targets.RoleRelay, sendTelemetryAndRelay},
		{"relay-takes-turns", targets.RoleRelay, takeTurns},
		{"consumer-has-no-fence", targets.RoleConsumer, applyUnderLease("")},
		{"consumer-has-a-fence", targets.RoleConsumer, applyUnderLease("AND NOT done")},
		{"consumer-keeps-what-failed", targets.RoleConsumer, keepWhatFailed},
		{"relay-reads-its-url", targets.RoleRelay, relayToStoredURL},
		{"relay-gives-up-with-a-trace", targets.RoleRelay, giveUpAtOnce(true)},
		{"relay-gives-up-without-a-trace", targets.RoleRelay, giveUpAtOnce(false)},
		{"receiver", targets.RoleConsumer, receiveByHTTP(noReceiverBug)},
		{"receiver-applies-duplicates", targets.RoleConsumer, receiveByHTTP(appliesDuplicates)},
		{"receiver-answers-ok-after-an-error", targets.RoleConsumer, receiveByHTTP(answersOKAfterError)},
		{"receiver-keeps-its-connection", targets.RoleConsumer, receiveByHTTP(keepsBrokenConnection)},
		{"receiver-refuses-everything", targets.RoleConsumer, receiveByHTTP(refusesEverything)},
		{"relay-fails-to-start", targets.RoleRelay, failToStart(polling.Relay)},
		{"consumer-fails-to-start", targets.RoleConsumer, failToStart(polling.Consumer)},
		{"consumer-starts-slowly", targets.RoleConsumer, startSlowly(polling.Consumer)},
		{"consumer-skips-what-is-locked", targets.RoleConsumer, startSlowly(giveUpOnLocks(true))},
		{"consumer-gives-back-what-is-locked", targets.RoleConsumer, startSlowly(giveUpOnLocks(false))},
		{"relay-daemonizes", targets.RoleRelay, daemonize},
		{"consumer-acknowledges-all-before", targets.RoleConsumer, applyConcurrently(jetstream.ConsumerConfig{AckPolicy: jetstream.AckAllPolicy})},
		{"consumer-acknowledges-each", targets.RoleConsumer, applyConcurrently(jetstream.ConsumerConfig{AckPolicy: jetstream.AckExplicitPolicy})},
		{"consumer-has-five-deliveries", targets.RoleConsumer, applyConcurrently(jetstream.ConsumerConfig{AckPolicy: jetstream.AckExplicitPolicy, MaxDeliver: 5})},
		{"consumer-has-a-retry-topic", targets.RoleConsumer, parkIn("again")},
		{"consumer-has-dead-letters", targets.RoleConsumer, parkIn("dead")},
		{"consumer-protocol", targets.RoleConsumer, consumeByConsumerProtocol(false)},
		{"consumer-protocol-commits-first", targets.RoleConsumer, consumeByConsumerProtocol(true)},
		{"relay-sets-aside-what-is-refused", targets.RoleRelay, setAsideWhatIsRefused},
		{"consumer-drops-after-a-conflict", targets.RoleConsumer, dropAfterConflict},
		{"consumer-looks-first", targets.RoleConsumer, checkThenApply("ON CONFLICT DO NOTHING")},
		{"consumer-looks-and-is-told", targets.RoleConsumer, checkThenApply("")},
		{"consumer-empties-its-inbox", targets.RoleConsumer, applyFromInbox},
		{"consumer-claims-for-ever", targets.RoleConsumer, claimForEver},
		{"consumer-makes-its-tables", targets.RoleConsumer, makeTablesAndConsume(polling.Consumer)},
		{"consumer-makes-its-tables-and-repeats", targets.RoleConsumer, makeTablesAndConsume(applyEachDelivery)},
		{"consumer-subscribes-late", targets.RoleConsumer, subscribeLate(polling.Consumer)},
		{"consumer-subscribes-late-to-new-events", targets.RoleConsumer, subscribeLate(consumeNewEvents)},
		{"consumer-keeps-state", targets.RoleConsumer, keepState(false)},
		{"consumer-acknowledges-and-keeps-state", targets.RoleConsumer, keepState(true)},
		{"consumer-claims", targets.RoleConsumer, claimThenApply},
		{"consumer-applies-each-delivery", targets.RoleConsumer, applyEachDelivery},
		{"consumer-skips-after-a-broken-pull", targets.RoleConsumer, skipAfterBrokenPull},
	} {
		t := reference
		t.Name = v.name
		t.Relay.Replicas = 1 // so that relay.0, which the scenarios name, does the work
		t.Go = maps.Clone(t.Go)
		t.Go[v.role] = v.run
		list = append(list, t)
	}
	return list
}

// scriptBesideCursor is app-by-script with a relay that remembers the last id.
func scriptBesideCursor() targets.Target {
	t := polling.Target()
	t.Name, t.Go = "app-by-script-beside-a-cursor", maps.Clone(t.Go)
	t.Go[targets.RoleApp], t.Go[targets.RoleRelay] = followScript, lastidcursor.Relay
	return t
}

// appRelays is polling with the given relay in the app's process.
func appRelays(name string, relay targets.RoleFunc) targets.Target {
	t := polling.Target()
	t.Name, t.Relay = name, targets.Relay{InApp: true}
	t.Go = maps.Clone(t.Go)
	delete(t.Go, targets.RoleRelay)
	t.Go[targets.RoleApp] = func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { _ = relay(ctx) }) // returns only when ctx ends
		return polling.App(ctx)
	}
	return t
}

// sleepForever looks healthy and does nothing.
func sleepForever(context.Context) error {
	for {
		time.Sleep(time.Hour)
	}
}
