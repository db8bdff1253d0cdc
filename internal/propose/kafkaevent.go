package propose

import "slices"

// encoded: what writes the bodies by a schema of a registry, Avro mostly.
var encoded = lazily(`\b(?:Avro|Protobuf|JSON|KafkaAvro|KafkaProtobuf|KafkaJsonSchema)Serializer\b|confluent-schema-registry|confluent-kafka-go/v?\d*/?schemaregistry`)

// namesOrder tells whether a name in the expression of a key means the order.
func (p *Proposal) namesOrder(name string) bool {
	return meansOrder(name, p.orders) || p.hasToken && name != "id" && name == snake(p.token.field.name)
}

// keyRule is an event's key as a rule, where its expression has a name that tells so much.
func keyRule(calls []publish, like func(name string) bool) rule {
	for _, call := range calls {
		if name := keyName(call.key); name != "" && like(name) {
			return rule{text: "key", where: call.where()}
		}
	}
	return rule{}
}

// keyName is what the expression of a key is about: order_ref of str(row["order_ref"]), and
// event_id of event.id.
func keyName(expression string) string {
	words := slices.DeleteFunc(wordsIn(expression), func(word string) bool {
		return slices.Contains([]string{"encode", "to_string", "string", "get_bytes", "bytes", "standard_charsets", "utf_8", "utf8", "hex", "value"}, word)
	})
	last := len(words) - 1
	switch {
	case last < 0:
		return ""
	case last > 0 && words[last] == "id":
		return words[last-1] + "_id"
	}
	return words[last]
}
