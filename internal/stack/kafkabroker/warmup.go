package kafkabroker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// ready has an own broker make what its first transaction and its first group need.
// Until that is there it turns clients away, for a second or more: too long for a relay
// that holds locks, and a consumer's first message comes late.
func (k *Kafka) ready(ctx context.Context) error {
	if !k.Own() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, server.StartPatience)
	defer cancel()
	if err := insist(ctx, k.Done(), k.beginTransactions); err != nil {
		return fmt.Errorf("prepare the broker for transactions: %w", errors.Join(err, k.Check()))
	}
	if err := insist(ctx, k.Done(), k.beginGroups); err != nil {
		return fmt.Errorf("prepare the broker for groups: %w", errors.Join(err, k.Check()))
	}
	return nil
}

func (k *Kafka) beginTransactions(ctx context.Context) error {
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = kmsg.StringPtr(server.Application), 1000
	answer, err := begin.RequestWith(ctx, k.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(answer.ErrorCode)
}

// beginGroups asks for the offsets of a group that there is not.
func (k *Kafka) beginGroups(ctx context.Context) error {
	_, err := kadm.NewClient(k.client).FetchOffsets(ctx, server.Application)
	return err
}

// insist tries again for as long as the broker says that it will do later what it is
// asked for: the client gives up after some tries, which a busy machine outlasts. It
// returns the last error when the context or the broker's process has ended; nil never ends.
func insist(ctx context.Context, ended <-chan struct{}, try func(context.Context) error) error {
	for pause := retryFirst; ; pause = min(2*pause, retryMost) {
		err := try(ctx)
		if !kerr.IsRetriable(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-ended:
			return err
		case <-time.After(pause):
		}
	}
}
