package watch

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// lacksRelay reports whether no process seems to work on the outbox. The app may still publish other messages.
func (w *Watcher) lacksRelay(seen infer.Seen) bool {
	hasPublishedRows := len(seen.RelayMessages) > 0 || w.Found.Pending.Value != ""
	return !hasPublishedRows && !w.traffic.isAnyTablePolled(w.Live.Publisher, seen)
}

func (w *Watcher) explainMissingEvents(seen infer.Seen) {
	const fixRelay = "if another process publishes the events, give its command with --relay"
	w.Found.IsUnpolled, w.Found.LikelyTopics = w.lacksRelay(seen), w.likelyTopics(seen)
	if len(seen.Messages) > 0 {
		last := seen.Messages[len(seen.Messages)-1]
		w.Found.Failure = &diagnosis.Failure{Step: diagnosis.Understood, What: strings.TrimSuffix(w.Found.Order.Why, "."),
			Fix:      adviceForUnreadBody(w.Target.Event.Format, last.Body),
			Evidence: []string{fmt.Sprintf("the last message went to %q, and begins with %.200q", last.Topic, last.Body)}}
		if w.Found.IsUnpolled {
			w.Found.Failure.Fix = fixRelay + "; otherwise " + w.Found.Failure.Fix
		}
		return
	}
	publisher := w.Live.Instances.Get(w.Live.Publisher.Instance(0))
	what, fix := fmt.Sprintf("published no message within %v of the orders", w.Found.Delay.Round(time.Second)), "look for the reason in its log"
	if w.Target.Handlers != nil {
		what, fix = "committed no effect for each order after the order's commit", "look for a handler's error in its log, or write handlers by hand"
	}
	if w.Found.IsUnpolled {
		what, fix = what+", and polled no table", fixRelay
	} else if w.Target.Handlers == nil && w.Found.Pending.Value != "" && w.Target.Isolate {
		what, fix = what+", although it has finished with their rows in the outbox", "look in its log for a failed publish; if it only logs its events, choose a real publisher with --env"
	} else if w.Target.Handlers == nil && !publisher.IsConnected(faults.Broker) {
		what, fix = what+", and has no connection to the broker", "check --broker-kind, and give it the broker's address with --env 'NAME={{.Broker.URL}}'"
	}
	if w.traffic.destinations.Uses().MayMissUnnamedTopic(w.Live.Publisher) {
		fix = "it asked for the list of topics, so if it expects its topic to exist, name that topic with --topic; otherwise " + fix
	}
	if w.Found.Handlers.AreOfRequests {
		fix += "; if the later commits of a request are its handlers, give --broker-kind none"
	}
	err := publisher.NewError(trial.StageLog, what, cmp.Or(diagnosis.AdviceForFailedHandshake(w.Live.History(), w.Live.Publisher), fix))
	if w.hasRefusedGuess && w.Live.Publisher == faults.App {
		err.Cause = "" // the last error in the log may be about that request
	}
	w.Found.Failure, w.Found.RefusedTLS = new(symptom.Failure(err, nil)), isolate.RefusedTLSAddrs(err.Attempts)
}

// adviceForUnreadBody returns the fix for a message in which no field names the order.
func adviceForUnreadBody(format targets.Format, body []byte) string {
	if fix := diagnosis.SuggestFormat(format, body); fix != "" {
		return fix + "; init decodes no such body, so write event.format, event.order and event.id in the manifest, and check them with outboxtest doctor"
	}
	return "give --event-order and --event-id, or put the order's id into a header or the key"
}

// likelyTopics returns the topics to create for a publisher that may miss one without naming it. These are the topics in
// its rows, or else those in its settings.
func (w *Watcher) likelyTopics(seen infer.Seen) (topics []string) {
	if !w.MayAddTopics || !w.traffic.destinations.Uses().MayMissUnnamedTopic(w.Live.Publisher) {
		return nil
	}
	for _, c := range seen.Changes {
		for _, column := range c.Row {
			if strings.Contains(strings.ToLower(column.Name), "topic") && column.Value != "" {
				topics = append(topics, column.Value)
			}
		}
	}
	if len(topics) == 0 {
		topics = w.ConfiguredTopics
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(topics))), func(topic string) bool {
		return brokers.Of(w.Target.Broker.Kind).CheckTopic(topic) != nil || slices.Contains(w.Target.Broker.Topics, topic)
	})
}

// waitsForTLS reports whether the publisher has sent no event, and the next start would offer it TLS.
func (w *Watcher) waitsForTLS() bool {
	if w.Target.TLS || w.DestinationsInTLS == nil || w.Found.OrdersWithEvent > 0 {
		return false
	}
	refused := w.Live.Instances.RefusedTLSByRole()[w.Live.Publisher]
	return len(w.DestinationsInTLS(refused, w.Live.Instances.Attempts())) > 0 || diagnosis.FindTLSSigns(w.Live.History()).HasAsked
}
