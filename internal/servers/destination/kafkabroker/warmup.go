package kafkabroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// warmUp switches on the features of a managed broker, and makes it create its internal topics for transactions and
// groups. Until these topics exist, the broker refuses clients for a second or more. That delay is too long for a
// relay that holds database locks. It would also delay a consumer's first message.
func (k *Kafka) warmUp(ctx context.Context) error {
	if !k.IsManaged() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, server.StartTimeout)
	defer cancel()
	// Each step mostly waits for the controller, so together they take little longer than one.
	steps := []struct {
		purpose string
		try     func(context.Context) error
	}{
		{"switch on the broker's features", func(ctx context.Context) error { return enableFeatures(ctx, k.client.Load()) }},
		{"prepare the broker for transactions", k.createTransactionStateTopic},
		{"prepare the broker for groups", k.createGroupOffsetsTopic},
	}
	errs := make([]error, len(steps))
	var running sync.WaitGroup
	for i, step := range steps {
		running.Go(func() {
			if err := retryWhileRetriable(ctx, k.Done(), step.try); err != nil {
				errs[i] = fmt.Errorf("%s: %w", step.purpose, errors.Join(err, k.Check()))
			}
		})
	}
	running.Wait()
	return cmp.Or(errs...)
}

func (k *Kafka) createTransactionStateTopic(ctx context.Context) error {
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = kmsg.StringPtr(server.ClientName), 1000
	answer, err := begin.RequestWith(ctx, k.client.Load())
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(answer.ErrorCode)
}

// createGroupOffsetsTopic makes the broker create its internal topic for consumer groups, by asking for the offsets of a group
// that does not exist.
func (k *Kafka) createGroupOffsetsTopic(ctx context.Context) error {
	_, err := k.adminClient().FetchOffsets(ctx, server.ClientName)
	return err
}

// retryWhileRetriable calls try until the result is not a retriable Kafka error. The client library's own retries
// stop too early on a busy machine. If the context ends or serverExited is closed, retryWhileRetriable returns the
// last error. serverExited may be nil.
func retryWhileRetriable(ctx context.Context, serverExited <-chan struct{}, try func(context.Context) error) error {
	for pause := minRetryDelay; ; pause = min(2*pause, maxRetryDelay) {
		err := try(ctx)
		if !kerr.IsRetriable(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-serverExited:
			return err
		case <-time.After(pause):
		}
	}
}
