package propose

import (
	"cmp"
	"slices"
	"strings"
)

// The names that clients of RabbitMQ give to what they do: pika, aio-pika, amqp091-go,
// amqplib, amqp-client and Spring AMQP.
var (
	rabbitCall = lazily(`\.(?:basic_publish|basicPublish|sendToQueue|PublishWithContext|PublishWithDeferredConfirm(?:WithContext)?|convertAndSend)\(\s*|(?i:rabbit|amqp)Template\.send\(\s*`)
	// otherTemplate are those of Spring that send elsewhere by the same name.
	otherTemplate = lazily(`(?i)(?:redis|jms|simp|messag)\w*$`)
	amqpReceiver  = lazily(`(?i)(?:channel|exchange|amqp|rabbit|\bch)$`)
	declaration   = lazily(`\b(exchange_declare|declare_exchange|get_exchange|ExchangeDeclare(?:Passive)?|exchangeDeclare(?:Passive)?|assertExchange|checkExchange|new (?:Topic|Direct|Fanout|Headers)Exchange|` +
		`queue_declare|declare_queue|QueueDeclare|queueDeclare|assertQueue|new Queue)\(\s*`)
	looksOnly = lazily(`^(?:get_|check)|Passive|passive\s*=\s*True`)
	// exchangeType are those that a manifest can name, as the clients write them.
	exchangeType = lazily(`(?i)\b(topic|fanout|headers)\b|(topic|fanout|headers)Exchange|Exchange(topic|fanout|headers)`)
	differs      = lazily(`(?i)(?:auto_?delete|exclusive|internal)[=:]true|\barguments[=:][^N]|deadLetter|messageTtl|maxLength|expires|maxPriority|alternateExchange`)
	aKeyword     = lazily(`^(\w+)\s*=\s*([^=][\s\S]*)$`)
)

// argument is one that is given by its name, or else by its place; empty where there is none.
func argument(list []string, name string, at int) string {
	for i, text := range list {
		if m := aKeyword().FindStringSubmatch(text); m == nil {
			if i == at {
				return text
			}
		} else if m[1] == name {
			return m[2]
		}
	}
	return ""
}

// destination is where a call of a client publishes to: an exchange, or a queue by the
// exchange without a name. Neither is known of a function that wraps the client.
func destination(h hit, arguments []string) (exchange, queue string) {
	call := h.group(0)
	switch {
	case strings.Contains(call, "sendToQueue"):
		return "", arguments[0]
	case containsAny(call, "Template.send", "convertAndSend"):
		// (exchange, key, message), (key, message), each with a processor behind it or not.
		if n := len(arguments); strings.Contains(arguments[n-1], "->") || strings.Contains(arguments[n-1], "rocessor") {
			arguments = arguments[:n-1]
		}
		if len(arguments) == 2 {
			return "", arguments[0]
		}
	case strings.HasSuffix(h.before(), "default_exchange"):
		return "", argument(arguments, "routing_key", 1)
	case strings.HasSuffix(h.before(), "exchange"):
		return "", "" // an object, which its declaration names
	}
	const fewest = 3 // the exchange, the key, the message
	if len(arguments) < fewest {
		return "", ""
	}
	exchange = argument(arguments, "exchange", 0)
	if m := aString().FindStringSubmatch(exchange); m != nil && m[1] == "" {
		return "", argument(arguments, "routing_key", 1)
	}
	return exchange, ""
}

// declared is an exchange or a queue that a program declares.
type declared struct {
	hit
	name  string // empty: it does not stand in the text
	queue bool
	kind  string // of an exchange: topic, fanout, headers; empty for any other
	// same: as the harness declares it, so that both can. RabbitMQ refuses one that differs:
	// https://www.rabbitmq.com/docs/queues#property-equivalence.
	same bool
}

// declaredIn are the exchanges and the queues that files declare.
func declaredIn(files []*source) []declared {
	var list []declared
	for _, h := range find(files, declaration()) {
		text, arguments := h.inside().text(), h.arguments()
		d := declared{hit: h, queue: strings.Contains(strings.ToLower(h.group(1)), "queue")}
		name := cmp.Or(argument(arguments, "exchange", 0), argument(arguments, "queue", 0), argument(arguments, "name", 0))
		d.name, _ = textIn(name, h.where(), files)
		if m := exchangeType().FindStringSubmatch(h.group(1) + " " + strings.Join(arguments[1:], " ")); m != nil && !d.queue {
			d.kind = strings.ToLower(cmp.Or(m[1], m[2], m[3]))
		}
		d.same = looksOnly().MatchString(h.group(1)+text) || lasts(h, text, arguments[1:]) && (d.queue || d.kind != "")
		list = append(list, d)
	}
	return list
}

// lasts tells whether a declaration is durable and nothing else; options are behind its name.
func lasts(h hit, text string, options []string) bool {
	switch bare := strings.ReplaceAll(text, " ", ""); h.lang {
	case python:
		return strings.Contains(bare, "durable=True") && !differs().MatchString(bare)
	case node: // amqplib's are durable if nothing is said
		return !strings.Contains(bare, "durable:false") && !differs().MatchString(bare)
	}
	if strings.HasPrefix(h.group(1), "new ") { // and so are Spring's
		return !slices.Contains(options[:min(1, len(options))], "false") && !slices.Contains(options[min(1, len(options)):], "true") && len(options) < 4
	}
	if strings.Contains(h.group(1), "xchange") {
		options = options[min(1, len(options)):] // its type
	}
	return len(options) > 0 && options[0] != "false" && !slices.Contains(options[1:], "true") && (len(options) == 1 || slices.Contains([]string{"nil", "null", "false"}, options[len(options)-1]))
}

var (
	// idGiven is the property message-id, as the clients give it; what a body holds by that
	// name is in quotes, or in a JSON.stringify.
	idGiven    = lazily(`\bmessage_id=[^=]|\bMessageId\s*:|\bmessageId\s*[:,}]|\.(?:messageId|setMessageId)\(`)
	stringify  = lazily(`JSON\.stringify\(`)
	tableGiven = lazily(`[hH]eaders\s*[=:]\s*(?:[\w.]*Table)?(\{)`)
	tableKey   = lazily(`(['"]?)([A-Za-z][\w-]*)['"]?\s*:`)
	setHeader  = lazily(`\.(?:setHeader|header)\(\s*"([\w-]+)"`)
)

// idProperty is what carries the event's id in a message of AMQP: the property message-id,
// or else a header that is called so.
func idProperty(calls []publish) rule {
	for _, call := range calls {
		message := call.message()
		text := message.text()
		at := func(offset int) Place { return call.place(message.from + offset) }
		for _, m := range stringify().FindAllStringIndex(text, mostHits) {
			end := closing(text, m[1]-1)
			text = text[:m[1]] + strings.Repeat(" ", end-m[1]) + text[end:]
		}
		if m := idGiven().FindStringIndex(text); m != nil {
			return headerRule("message-id", at(m[0]))
		}
		for _, m := range tableGiven().FindAllStringSubmatchIndex(text, mostHits) {
			for _, k := range tableKey().FindAllStringSubmatch(inBrackets(text, m[2]), mostHits) {
				key := k[2]
				if k[1] == "" && call.lang != node {
					key, _ = textIn(key, Place{}, []*source{call.source})
				}
				if headerID().MatchString(key) {
					return headerRule(key, at(m[0]))
				}
			}
		}
		for _, m := range setHeader().FindAllStringSubmatchIndex(text, mostHits) {
			if headerID().MatchString(text[m[2]:m[3]]) {
				return headerRule(text[m[2]:m[3]], at(m[0]))
			}
		}
	}
	return rule{}
}
