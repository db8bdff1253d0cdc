package rabbitbroker

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

// mergeIntoHeader returns the headers of a message together with its non-empty properties, which get their AMQP names
// (message-id). If a header and a property have the same name, the header wins. A field of a nested table is named
// "table.field". An array becomes several values under one name. The result is nil if the message has no headers
// and no properties.
//
// The proxy's AMQP decoder produces the same map. So a manifest's rules find the same values in a proxy, in the
// broker's log and in a consumer.
func mergeIntoHeader(properties map[string]any, headers amqp.Table) map[string][]string {
	h := map[string][]string{}
	addTableToHeader(h, "", headers)
	for name, value := range properties {
		name = strings.ReplaceAll(name, "_", "-")
		if text := formatScalar(value); text != "" && h[name] == nil {
			h[name] = []string{text}
		}
	}
	if len(h) == 0 {
		return nil
	}
	return h
}

// headerOfDelivery is [mergeIntoHeader] for a message that a consumer has received.
func headerOfDelivery(d amqp.Delivery) map[string][]string {
	properties := map[string]any{
		"content-type": d.ContentType, "content-encoding": d.ContentEncoding, "correlation-id": d.CorrelationId, "reply-to": d.ReplyTo,
		"expiration": d.Expiration, "message-id": d.MessageId, "type": d.Type, "user-id": d.UserId, "app-id": d.AppId,
	}
	// The client library reports a missing property as zero. So a zero value of the next three properties is left
	// out.
	if d.DeliveryMode != 0 {
		properties["delivery-mode"] = d.DeliveryMode
	}
	if d.Priority != 0 {
		properties["priority"] = d.Priority
	}
	if !d.Timestamp.IsZero() {
		properties["timestamp"] = d.Timestamp
	}
	return mergeIntoHeader(properties, d.Headers)
}

func addTableToHeader(h map[string][]string, prefix string, fields amqp.Table) {
	for name, value := range fields {
		addValueToHeader(h, prefix+name, value)
	}
}

func addValueToHeader(h map[string][]string, name string, value any) {
	switch v := value.(type) {
	case amqp.Table:
		addTableToHeader(h, name+".", v)
	case []any:
		for _, element := range v {
			addValueToHeader(h, name, element)
		}
	default:
		h[name] = append(h[name], formatScalar(value))
	}
}

func formatScalar(value any) string {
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
		return formatDecimal(v)
	default:
		return fmt.Sprint(v)
	}
}

// formatDecimal formats an AMQP decimal. The decimal's scale is the number of digits after the decimal point.
func formatDecimal(d amqp.Decimal) string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(d.Scale)), nil)
	return new(big.Rat).SetFrac(big.NewInt(int64(d.Value)), unit).FloatString(int(d.Scale))
}
