package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// relayInTLS sends each event to $TLS_URL, with the command $TLS_CLIENT or else with Go's client. Each client verifies the
// certificate, and has only its environment for that. With $TLS_IGNORES_ERRORS, the relay is broken.
func relayInTLS(ctx context.Context) error {
	return parts.RunRelay(ctx, new(parts.Broker), func(ctx context.Context, conn parts.Conn) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		rows, err := parts.ClaimRows[parts.OutboxRow](ctx, conn, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id LIMIT 1`)
		if len(rows) == 0 {
			return false, err
		}
		if err := sendInTLS(ctx, os.Getenv("TLS_URL"), os.Getenv(targets.EnvTopic), rows[0]); err != nil && os.Getenv("TLS_IGNORES_ERRORS") == "" {
			return false, err
		}
		_, err = conn.Exec(ctx, `UPDATE outbox SET published_at = now() WHERE id = $1`, rows[0].ID)
		return true, err
	})
}

func sendInTLS(ctx context.Context, url, topic string, row parts.OutboxRow) error {
	if argv := strings.Fields(os.Getenv("TLS_CLIENT")); len(argv) > 0 {
		if out, err := exec.CommandContext(ctx, argv[0], append(argv[1:], url, row.EventID, string(row.Payload))...).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
	switch scheme, addr, _ := strings.Cut(url, "://"); scheme {
	case "tls":
		return sendToNATSInTLS(ctx, url, topic, row)
	case "amqps":
		return sendToRabbitInTLS(ctx, url, topic, row)
	case "kafka":
		return sendToKafkaInTLS(ctx, addr, topic, row)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(row.Payload))
	if err != nil {
		return err
	}
	request.Header.Set(parts.EventIDHeader, row.EventID)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func sendToNATSInTLS(ctx context.Context, url, topic string, row parts.OutboxRow) error {
	conn, err := nats.Connect(url, nats.NoReconnect())
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.RequestMsgWithContext(ctx, &nats.Msg{Subject: topic, Data: row.Payload, Header: nats.Header{parts.EventIDHeader: {row.EventID}}})
	return err
}

func sendToRabbitInTLS(ctx context.Context, url, topic string, row parts.OutboxRow) error {
	conn, err := amqp.Dial(url)
	if err != nil {
		return err
	}
	defer conn.Close()
	channel, err := conn.Channel()
	if err == nil {
		err = channel.Confirm(false)
	}
	if err != nil {
		return err
	}
	confirm, err := channel.PublishWithDeferredConfirmWithContext(ctx, topic, "", false, false,
		amqp.Publishing{Body: row.Payload, DeliveryMode: amqp.Persistent, Headers: amqp.Table{parts.EventIDHeader: row.EventID}})
	if err == nil && !confirm.Wait() {
		return errors.New("the broker has not confirmed the event")
	}
	return err
}

func sendToKafkaInTLS(ctx context.Context, addr, topic string, row parts.OutboxRow) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DialTLSConfig(&tls.Config{}), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: row.Payload, Headers: []kgo.RecordHeader{{Key: parts.EventIDHeader, Value: []byte(row.EventID)}}}).FirstErr()
}
