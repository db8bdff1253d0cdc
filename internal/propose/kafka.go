package propose

import (
	"regexp"
	"slices"
	"strings"
)

// The names that clients of Kafka give to what they do: confluent-kafka, kafka-python, aiokafka,
// kafkajs, node-rdkafka, franz-go, sarama, kafka-go, confluent-kafka-go, the client in Java and
// Spring's KafkaTemplate.
var (
	kafkaCall = lazily(`\.(produce|send|send_and_wait|sendBatch|sendDefault|emit|Produce|ProduceSync|TryProduce|SendMessages?|WriteMessages)\(\s*|\.(?:Input|ProduceChannel)\(\)\s*<-\s*`)
	// kafkaReceiver is what a producer is usually called.
	kafkaReceiver = lazily(`(?i)(?:producer|kafka|kafka_?template|kafka_?operations)$`)
	receiverName  = lazily(`(\w+)(?:\([^()\n]*\))?[?!]?\s*$`)
	// A producer is made, declared with its type, or both; the groups are its name and its type.
	producerMade  = lazily(`\b(\w+)\s*(?::[^=\n]*)?=\s*(?:await\s+|new\s+)*(?:[\w.]+\.)?(\w*Producer|producer|transaction)\s*(?:<[^()\n]*>)?\(`)
	producerTyped = lazily(`\b(\w+)[?!]?\s*:\s*(?:[\w.]+\.)?(\w*Producer|KafkaTemplate|KafkaOperations|ClientKafka)\b`)
	typedProducer = lazily(`\b(\w*Producer|KafkaTemplate|KafkaOperations)\s*(?:<[^;(){}\n]*>)?\s+(\w+)\s*[;=,)]`)
	producerAs    = lazily(`\b(\w*Producer)\([^\n]*\)\s+as\s+(\w+)`)
)

// producers are the names of what sends in a file, and the types that they are of.
func producers(s *source) map[string]string {
	names := map[string]string{}
	for _, b := range []struct {
		pattern    *regexp.Regexp
		name, kind int
	}{{producerMade(), 1, 2}, {producerTyped(), 1, 2}, {typedProducer(), 2, 1}, {producerAs(), 2, 1}} {
		for _, h := range s.all(b.pattern) {
			if names[h.group(b.name)] == "" {
				names[h.group(b.name)] = h.group(b.kind)
			}
		}
	}
	return names
}

// kafkaReader knows what the files of a program call a producer, and the messages that they make.
type kafkaReader struct {
	files     []*source
	producers map[*source]map[string]string
	records   []record
}

// kafkaPublishes are the places where files publish to Kafka. In Go and Java a message may be
// made elsewhere than it is sent: both places are there.
func kafkaPublishes(files []*source) []publish {
	if !slices.Contains(kindsIn(files), kafkaKind) {
		return nil
	}
	k := kafkaReader{files: files, producers: map[*source]map[string]string{}}
	for _, s := range files {
		k.producers[s] = producers(s)
		for _, h := range recordsMade(s) {
			if r, ok := recordAt(h, files); ok {
				k.records = append(k.records, r)
			}
		}
	}
	var known, vague []publish
	for _, h := range find(codeIn(files), kafkaCall()) {
		if !k.sends(h) {
			continue
		}
		end := endOfCall(h)
		records := k.sent(h, end)
		for _, r := range records {
			known = append(known, r.publishedAt(h, h.line(end)))
			if r.source != h.source || h.line(r.at) < h.line(h.at)-nearPublish || r.at > end {
				known = append(known, r.publishedAt(r.hit, r.until))
			}
		}
		if len(records) == 0 {
			vague = append(vague, publish{hit: h, kind: kafkaKind, until: h.line(end)})
		}
	}
	if len(known) == 0 {
		// What hands over something else than a message may be a function around a client.
		return vague
	}
	return known
}

// endOfCall is behind what a call is given, or what an arrow of Go sends.
func endOfCall(h hit) int {
	if h.group(1) != "" {
		return max(h.end, h.callEnd())
	}
	line, _, _ := strings.Cut(h.text[h.end:], "\n")
	if brace := strings.IndexByte(line, '{'); brace >= 0 {
		return closing(h.text, h.end+brace)
	}
	return h.end + len(line)
}

// sends tells whether a call is that of a client: the others have sockets, queues and classes
// of their own that send.
func (k *kafkaReader) sends(h hit) bool {
	if h.lang == golang {
		rest := h.text[h.end:min(len(h.text), h.end+200)]
		return !containsAny(rest, "sqs.", "nats.") && !publishMade().MatchString(h.before())
	}
	method := h.group(1)
	receiver := submatch(receiverName(), h.text[max(0, h.at-100):h.at])
	if receiver == "" {
		return false
	}
	kind := k.producers[h.source][receiver]
	for i := 0; kind == "" && i < len(k.files); i++ {
		kind = k.producers[k.files[i]][receiver]
	}
	switch kind {
	case "":
		return method == "produce" || method != "emit" && kafkaReceiver().MatchString(receiver)
	case "ClientKafka", "producer", "transaction":
		return (method == "emit") == (kind == "ClientKafka")
	}
	_, own := definition(k.files, kind)
	return !own && method != "emit"
}
