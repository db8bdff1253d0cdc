// Package amqpheader writes the properties and headers of a message of RabbitMQ as
// text, by name. It says the same as the codec of the wire, so that a manifest's rules
// read an event alike on a link, in the broker's log and at a consumer.
package amqpheader

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

// Of are the headers of a message and, under the names of AMQP (message-id), its
// properties, but for those that are empty. Where both have a name it is the header's. The
// fields of a table in a header have its name and a dot in front; the values of an
// array are the values of one name. It returns nil when there is nothing.
func Of(properties map[string]any, headers amqp.Table) map[string][]string {
	h := map[string][]string{}
	table(h, "", headers)
	for name, value := range properties {
		name = strings.ReplaceAll(name, "_", "-")
		if text := scalar(value); text != "" && h[name] == nil {
			h[name] = []string{text}
		}
	}
	if len(h) == 0 {
		return nil
	}
	return h
}

// OfDelivery is [Of] for a message that a consumer was given.
func OfDelivery(d amqp.Delivery) map[string][]string {
	properties := map[string]any{
		"content-type": d.ContentType, "content-encoding": d.ContentEncoding, "correlation-id": d.CorrelationId, "reply-to": d.ReplyTo,
		"expiration": d.Expiration, "message-id": d.MessageId, "type": d.Type, "user-id": d.UserId, "app-id": d.AppId,
	}
	// The client does not tell whether these are there, and 0 means nothing.
	if d.DeliveryMode != 0 {
		properties["delivery-mode"] = d.DeliveryMode
	}
	if d.Priority != 0 {
		properties["priority"] = d.Priority
	}
	if !d.Timestamp.IsZero() {
		properties["timestamp"] = d.Timestamp
	}
	return Of(properties, d.Headers)
}

func table(h map[string][]string, prefix string, fields amqp.Table) {
	for name, value := range fields {
		add(h, prefix+name, value)
	}
}

func add(h map[string][]string, name string, value any) {
	switch v := value.(type) {
	case amqp.Table:
		table(h, name+".", v)
	case []any:
		for _, one := range v {
			add(h, name, one)
		}
	default:
		h[name] = append(h[name], scalar(value))
	}
}

func scalar(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case string:
		return v
	case []byte:
		return string(v)
	case float32:
		return strconv.FormatFloat(float64(v), 'g', -1, 32)
	case float64:
		return strconv.FormatFloat(v, 'g', -1, 64)
	case time.Time:
		return v.UTC().Format(time.RFC3339)
	case amqp.Decimal:
		return decimal(v)
	default:
		return fmt.Sprint(v)
	}
}

// decimal writes a number whose last digits, as many as its scale, are behind the point.
func decimal(d amqp.Decimal) string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(d.Scale)), nil)
	return new(big.Rat).SetFrac(big.NewInt(int64(d.Value)), unit).FloatString(int(d.Scale))
}
