package propose

import (
	"regexp"
	"strings"
)

// record is a message of Kafka as a program makes it.
type record struct {
	hit
	until int // the line where it ends
	topic expression
	key   string
}

var (
	goRecord    = lazily(`\b\w+\.(?:Record|ProducerMessage|Message)\{|\bkgo\.(?:Key)?(?:Slice|String)Record\(`)
	javaRecords = lazily(`\bProducerRecord\s*(?:<[^()\n]*>)?\(|\bMessageBuilder\s*\.\s*withPayload\(`)
	nodeRecord  = lazily(`\{\s*(?:\w+\s*:[^{}\[\],]*,\s*)*(?:topic|topicMessages)\s*[:,]`)
	goTopic     = lazily(`\bTopic:\s*([^,}\n]+)`)
	nodeTopic   = lazily("\\btopic\\s*:\\s*(`[^`\\n]*`|[^,}\\n]+)|[{,]\\s*(topic)\\s*[,}]")
	nodeKey     = lazily("\\bkey\\s*:\\s*(`[^`\\n]*`|[^,}\\n]+)|[{,]\\s*(key)\\s*[,}]")
	keyBefore   = lazily(`\bkey\s*:\s*([^,}\n]+),\s*value\b`)
	goKey       = lazily(`\bKey:\s*([^,}\n]+)`)
	topicGiven  = lazily(`KafkaHeaders\.TOPIC\s*,\s*([^,()\n]+)`)
	keyGiven    = lazily(`KafkaHeaders\.(?:MESSAGE_)?KEY\s*,\s*([^,()\n]+)`)
	// usualTopic is given to the client, for messages that have none.
	usualTopic  = lazily(`\b(?:DefaultProduceTopic|setDefaultTopic)\(\s*([^()\n]+)\)`)
	usualWriter = lazily(`\bWriter(?:Config)?\{`)
	headersMade = lazily(`\b(?:[hH]eaders\s*(?::=|[=:])|[mM]essageAttributes['"]?\s*[=:(])\s*(?:(?:\[\][\w.*]+|map\[string\][\w.{}\[\]]+?|Map\.of|mapOf|List\.of|new\s+\w+)\s*)?([\[{(])`)
)

// publishedAt is the message as a place that publishes it, which ends at a line.
func (r record) publishedAt(h hit, until int) publish {
	return publish{hit: h, kind: kafkaKind, until: until, subject: r.topic.text, topic: r.topic, key: r.key}
}

// sent are the messages that a call sends: what it is given, or else what the program makes.
func (k *kafkaReader) sent(h hit, end int) []record {
	arguments := h.arguments()
	direct := func(topic, key string) []record {
		return []record{{h, h.line(end), expression{h.source, h.at, topic}, key}}
	}
	method := h.group(1)
	switch {
	case h.lang == python:
		topic := argument(arguments, "topic", 0)
		if topic == "" || len(arguments) < 2 || strings.HasPrefix(topic, "*") {
			return nil
		}
		return direct(topic, argument(arguments, "key", 2))
	case method == "produce" && len(arguments) > 2: // node-rdkafka: topic, partition, message, key
		return direct(arguments[0], argument(arguments, "", 3))
	case method == "emit":
		return direct(arguments[0], "")
	case h.lang == java && method == "send" && len(arguments) > 1:
		return direct(arguments[0], keyAmong(arguments))
	case method == "sendDefault":
		return []record{{h, h.line(end), clientTopic(k.files), arguments[0]}}
	}
	var inside, before, all []record
	for _, r := range k.records {
		switch {
		case r.lang != h.lang:
		case r.source == h.source && h.end <= r.at && r.at < end:
			inside = append(inside, r)
		case r.source == h.source && r.at < h.at && r.line(r.at) >= h.line(h.at)-nearPublish:
			before = []record{r}
		default:
			all = append(all, r)
		}
	}
	switch {
	case len(inside) > 0:
		return inside
	case len(before) > 0:
		return before
	}
	return all
}

// recordsMade are the places where a file may make messages.
func recordsMade(s *source) []hit {
	switch s.lang {
	case golang:
		return s.all(goRecord())
	case node:
		return s.all(nodeRecord())
	case java:
		return s.all(javaRecords())
	}
	return nil
}

// keyAmong is the key among the arguments of ProducerRecord and of KafkaTemplate.send: (topic,
// value), (topic, key, value), (topic, partition, key, value), and with a time or headers.
func keyAmong(arguments []string) string {
	switch n := len(arguments); {
	case n == 3:
		return arguments[1]
	case n == 4, n == 5 && strings.Contains(strings.ToLower(arguments[4]), "header"):
		return arguments[2]
	case n > 4:
		return arguments[3]
	}
	return ""
}

// recordAt reads the message that is made at a place.
func recordAt(h hit, files []*source) (record, bool) {
	open := h.at + strings.IndexAny(h.text[h.at:h.end], "({")
	end := closing(h.text, open)
	r := record{hit: h, until: h.line(end)}
	text := h.text[open:end]
	field := func(pattern *regexp.Regexp) (string, int) {
		m := pattern.FindStringSubmatchIndex(text)
		for i := 2; m != nil && i < len(m); i += 2 {
			if m[i] >= 0 {
				return strings.TrimSpace(text[m[i]:m[i+1]]), open + m[i]
			}
		}
		return "", open
	}
	topic, at := "", open
	switch {
	case h.lang == node:
		if !containsAny(text, "messages", "topicMessages") {
			return r, false
		}
		topic, at = field(nodeTopic())
		if r.key, _ = field(nodeKey()); r.key == "" {
			// The messages were made before, and have a name here.
			r.key = submatch(keyBefore(), h.around(h.at, nearPublish, 0))
		}
	case h.lang == golang:
		text = withoutHeaders(text)
		topic, at = field(goTopic())
		r.key, _ = field(goKey())
		if strings.Contains(h.group(0), "kgo.Key") {
			r.key = splitTrimmed(inBrackets(h.text, open))[0]
		}
	case strings.Contains(h.group(0), "MessageBuilder"):
		end = min(len(h.text), end+strings.Index(h.text[end:]+";", ";")) // the calls behind it
		r.until, text = h.line(end), h.text[open:end]
		topic, at = field(topicGiven())
		r.key, _ = field(keyGiven())
	default:
		arguments := splitTrimmed(inBrackets(h.text, open))
		topic, r.key = arguments[0], keyAmong(arguments)
	}
	r.topic = expression{h.source, at, topic}
	if topic == "" {
		r.topic = clientTopic(files)
	}
	return r, true
}

// withoutHeaders is a text with blanks for the headers in it, whose keys are others.
func withoutHeaders(text string) string {
	if m := headersMade().FindStringSubmatchIndex(text); m != nil {
		end := closing(text, m[2])
		return text[:m[0]] + strings.Repeat(" ", end-m[0]) + text[end:]
	}
	return text
}

// clientTopic is the topic of the client, for a message that has none.
func clientTopic(files []*source) expression {
	if hits := find(files, usualTopic()); len(hits) > 0 {
		return expression{hits[0].source, hits[0].at, hits[0].group(1)}
	}
	for _, h := range find(files, usualWriter()) {
		if topic := submatch(goTopic(), h.inside().text()); topic != "" {
			return expression{h.source, h.at, topic}
		}
	}
	if list := propertyOf(files, "spring.kafka.template.default-topic"); len(list) > 0 {
		return list[len(list)-1]
	}
	return expression{}
}
