package propose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// publish is a place where a program publishes a message.
type publish struct {
	hit
	// kind is that of the broker; empty where nothing shows it.
	kind string
	// subject is what it publishes to, as it is written: a subject of NATS, an exchange of
	// RabbitMQ. queue is written where there is no exchange.
	subject, queue string
	// topic is that of Kafka with its place, or the queue of SQS; key is the message's key, or
	// its group, as written.
	topic expression
	key   string
	// until is the line where its arguments end.
	until int
}

// near are the lines around a call in which its headers may be set.
func (c publish) near() span { return c.lineSpan(c.line(c.at)-nearPublish, c.line(c.at)+12) }

// message are the lines that lead up to a call, and those of its arguments.
func (c publish) message() span {
	return c.lineSpan(c.line(c.at)-nearPublish, max(c.until, c.line(c.at)+2))
}

var (
	publishCall = lazily(`(?:\.|\b)(?:publish|publish_async|publishAsync|Publish|PublishMsg|PublishAsync|PublishMsgAsync)\(\s*`)
	// rawPublish is the protocol of NATS itself, which a client of one's own writes.
	rawPublish   = lazily(`['"` + "`" + `](?:H?PUB) `)
	publishMade  = lazily(`\b(?:def|func|function)\b[^\n]*$`)
	foreignCalls = lazily(`(?i)\b(?:redis|mqtt|kafka|producer|channel|amqp|rabbit|sns|pubsub|eventPublisher|applicationEventPublisher|publisher|mediator)\w*$`)

	subscribes = lazily(`\.(?:subscribe|pull_subscribe|Subscribe|QueueSubscribe|PullSubscribe|Consume|subscribe_bind|Messages|consumers\.get|basic_consume|basicConsume|consume)\(|@RabbitListener\b|@KafkaListener\b|\b(?:AIO)?KafkaConsumer\(\s*['"\w]|\.SubscribeTopics\(|\bkgo\.ConsumeTopics\(|\bkafka\.NewReader\(|\.ConsumePartition\(|\.receive_messages?\(|\bReceiveMessageCommand\(|\.[rR]eceiveMessage\(|@SqsListener\b`)
	stdinLines = lazily(`\bin sys\.stdin\b|process\.stdin|NewScanner\(os\.Stdin\)|NewReader\(os\.Stdin\)|System\.in\b`)
	aThread    = lazily(`\bThread\(\s*target|\basyncio\.create_task\(|\bthreading\.Timer\(|\bsetInterval\(|\bnew\s+Thread\(|@Scheduled\b|ScheduledExecutor|\bgo\s+(?:func\b|\w[\w.]*\()|\bcreate_task\(|\bThreadPoolExecutor\(|\bstartRelay\(|\bBackgroundScheduler\(|class\s+\w+\((?:threading\.)?Thread\)`)

	headerEntry = lazily(`['"]([A-Za-z][A-Za-z0-9]*(?:-[A-Za-z0-9]+)*)['"]\s*[:=,\]]`)
	headerLine  = lazily(`\b([A-Z][A-Za-z0-9]*(?:-[A-Za-z0-9]+)+):\s?(?:[{%$]|["'])`)
	headerID    = lazily(`(?i)^(?:x-)?(?:(?:outbox-)?event|message|msg|ce|nats-msg|idempotency|dedup\w*|outbox)-?_?(?:id|key)$`)
	messageID   = lazily(`\bmsgID\s*:|\bMsgId\(|\bMsgID\(|\bMsgIdHdr\b|NATS_MSG_ID|WithMsgID\(|\bmessageId\(|msg_id\s*=`)
	headerWord  = lazily(`(?i)header|HPUB|hdr`)
)

// publishes are the places where files publish to a broker that may be a supported one.
func publishes(files []*source) []publish {
	var list []publish
	all := kindsIn(files)
	for _, s := range codeIn(files) {
		kinds := kindsIn([]*source{s})
		if len(kinds) == 0 {
			kinds = all
		}
		for _, h := range s.all(publishCall()) {
			if p, ok := published(h, kinds, slices.Contains(all, rabbitKind) && amqpReceiver().MatchString(h.before())); ok {
				list = append(list, p)
			}
		}
		for _, h := range s.all(rabbitCall()) {
			if p, ok := published(h, kinds, true); ok && slices.Contains(all, rabbitKind) && !otherTemplate().MatchString(h.before()) {
				list = append(list, p)
			}
		}
		for _, h := range s.all(rawPublish()) {
			list = append(list, publish{hit: h, kind: natsKind, until: s.line(h.at)})
		}
	}
	sent := append(kafkaPublishes(files), sqsPublishes(files)...)
	if len(sent) > 0 && slices.Equal(all, []string{sent[0].kind}) {
		return sent // what else is called publish is a function around it
	}
	return append(list, sent...)
}

// published reads a call, in a file that names these kinds of broker. It is no such call
// where something is defined by this name, or where another system is called.
func published(h hit, kinds []string, rabbit bool) (publish, bool) {
	if before := h.before(); publishMade().MatchString(before) || !rabbit && foreignCalls().MatchString(before) ||
		strings.Contains(h.around(h.at, 0, 0), "XADD") {
		return publish{}, false
	}
	arguments := h.arguments()
	if len(arguments) > 1 && (arguments[0] == "ctx" || strings.HasPrefix(arguments[0], "context.")) {
		arguments = arguments[1:]
	}
	p := publish{hit: h, subject: arguments[0], until: h.line(h.inside().to)}
	switch {
	case rabbit || slices.Equal(kinds, []string{rabbitKind}):
		p.kind = rabbitKind
		p.subject, p.queue = destination(h, arguments)
	case slices.Contains(kinds, natsKind) && (len(kinds) == 1 || natsSign().MatchString(h.text)):
		p.kind = natsKind
	}
	return p, true
}

// kindsIn are the kinds of the supported brokers that files name.
func kindsIn(files []*source) []string {
	var kinds []string
	for _, b := range supportedBrokers() {
		if len(find(files, b.sign())) > 0 {
			kinds = append(kinds, b.kind)
		}
	}
	return kinds
}

// header finds a header with such a name near what publishes.
func (p *Proposal) header(like *regexp.Regexp) rule {
	if p.m.Broker.Kind == sqsKind {
		return headerLike(like, p.calls, p.callers)
	}
	for _, call := range p.calls {
		for _, e := range headerWords(call.near()) {
			if strings.Contains(e.text, "-") && like.MatchString(e.text) {
				return headerRule(e.text, e.where())
			}
		}
	}
	return rule{}
}

// headerWords are the texts in a part of a file that are written as names of headers are.
func headerWords(x span) []expression {
	var list []expression
	for _, h := range append(x.find(headerEntry(), 100), x.find(headerLine(), 100)...) {
		list = append(list, h.part(1))
	}
	return list
}

// idHeader is the header with the event's id, and where it is written.
func idHeader(calls []publish, kind string, files []*source) (found rule) {
	switch kind {
	case rabbitKind:
		return idProperty(calls)
	case kafkaKind, sqsKind:
		return cmp.Or(headerLike(headerID(), calls, files), headerLike(bareID(), calls, files))
	}
	best := 0
	take := func(candidate string, at Place, worth int) {
		if headerID().MatchString(candidate) && worth > best {
			found, best = headerRule(candidate, at), worth
		}
	}
	for _, call := range calls {
		near := call.near()
		ofHeaders := headerWord().MatchString(near.text())
		for _, e := range headerWords(near) {
			if strings.Contains(e.text, "-") {
				take(e.text, e.where(), 4) // rather a header's name than a key of the body
			} else if ofHeaders {
				take(e.text, e.where(), 2)
			}
		}
		if h, ok := near.first(messageID()); ok {
			take("Nats-Msg-Id", h.where(), 3)
		}
	}
	// A name that the file keeps elsewhere, in a constant or a function, is worth least.
	for _, call := range calls {
		for _, h := range append(call.source.all(headerEntry()), call.source.all(aConstant())...) {
			if strings.Contains(h.group(1), "-") {
				take(h.group(1), h.where(), 1)
			}
		}
	}
	return found
}

var (
	aConstant   = lazily(`['"]([A-Z][A-Za-z0-9]*(?:-[A-Za-z0-9]+)+)['"]`)
	aString     = lazily(`^(?:b|f|rb|fb)?['"` + "`" + `]([^'"` + "`" + `\n]*)['"` + "`" + `]$`)
	replaced    = lazily(`\$?\{[^}]*\}|%[sdv]`)
	goodSubject = lazily(`^[A-Za-z0-9_-]+(?:\.(?:[A-Za-z0-9_-]+|\*))*$`)
)

// subjectsOf are the subjects that a program publishes to and that stand in its text;
// none where it takes them from elsewhere.
func subjectsOf(calls []publish, files []*source) (subjects []string, where Place) {
	for _, call := range calls {
		text, at := textIn(call.subject, call.where(), files)
		subject := replaced().ReplaceAllString(text, "*")
		if !goodSubject().MatchString(subject) || slices.Contains(subjects, subject) {
			continue
		}
		if len(subjects) == 0 {
			where = at
		}
		subjects = append(subjects, subject)
	}
	return subjects, where
}

// textIn is the text that stands for something written at a place: a string, or the name of
// one; empty where it is neither.
func textIn(written string, where Place, files []*source) (string, Place) {
	if fieldName().MatchString(written) {
		set := regexp.MustCompile(`(?m)\b` + regexp.QuoteMeta(bare(written)) + `\s*(?::?=|:\s*(?:str\s*=)?)\s*(['"` + "`" + `][^'"` + "`" + `\n]*['"` + "`" + `])\s*[;,]?\s*$`)
		if h, ok := firstIn(files, set); ok {
			written, where = h.group(1), h.where()
		}
	}
	if m := aString().FindStringSubmatch(written); m != nil {
		return m[1], where
	}
	return "", Place{}
}

var fieldName = lazily(`^[A-Za-z_][\w.]*$`)
