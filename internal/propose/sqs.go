package propose

import (
	"regexp"
	"slices"
	"strings"
)

// The names that clients of SQS give to what they do: boto3 with its clients and resources,
// @aws-sdk/client-sqs and aws-sdk, aws-sdk-go-v2, the one in Java and Spring's SqsTemplate. A
// part of a message has the same name in all of them, as a keyword, a key or a method.
var (
	sqsCall = lazily(`\.(?:send_message(?:_batch|s)?|[sS]endMessage(?:Batch)?)(?:\(|\s*\{)\s*|\bnew\s+SendMessage(?:Batch)?Command\(\s*`)
	// sqsRequest is what only a request to SQS has among its arguments.
	sqsRequest   = lazily(`\b(?:MessageBody|messageBody|QueueUrl|queueUrl|Entries|SendMessage\w*(?:Input|Request))\b`)
	sqsReceiver  = lazily(`(?i)(?:sqs|queue)\w*(?:\([^()\n]*\)|['"]\))?$`)
	templateCall = lazily(`\b(\w+)\.(?:send|sendAsync|sendMany|sendManyAsync|convertAndSend)\(\s*`)
	typedSQS     = lazily(`\b(?:SqsTemplate|SqsOperations|SqsAsyncOperations|QueueMessagingTemplate)\s+(\w+)\s*[;=,)]|\b(\w+)\s*:\s*(?:SqsTemplate|SqsOperations|SqsAsyncOperations)\b`)

	queueGiven = lazily(`\bQueueUrl['"]?\s*[:=]\s*|\.(?:queueUrl|queue)\(\s*|[{,]\s*(QueueUrl)\s*[,}]`)
	groupGiven = lazily(`\b[mM]essageGroupId['"]?\s*[:=(]\s*|[{,]\s*(MessageGroupId)\s*[,}]`)
	// queueNamed is where a program asks for the URL of a queue, or makes one.
	queueNamed = lazily(`\bQueueName['"]?\s*[:=]\s*|\.queueName\(\s*|\.Queue\(\s*|[{,]\s*(QueueName)\s*[,}]`)
)

// sqsPublishes are the places where files send to SQS.
func sqsPublishes(files []*source) []publish {
	if !slices.Contains(kindsIn(files), sqsKind) {
		return nil
	}
	var list []publish
	for _, s := range codeIn(files) {
		for _, h := range s.all(sqsCall()) {
			if sendsToSQS(h, files) {
				list = append(list, sentToSQS(h, files))
			}
		}
		for _, h := range s.all(templateCall()) {
			if s.lang != java || !slices.ContainsFunc(s.all(typedSQS()), func(t hit) bool { return h.group(1) == t.group(1)+t.group(2) }) {
				continue
			}
			call := sentToSQS(h, files)
			if arguments := h.arguments(); len(arguments) > 1 {
				call.topic = expression{s, h.end, arguments[0]}
			}
			list = append(list, call)
		}
	}
	return list
}

// sendsToSQS tells whether a call is that of a client: chats and sockets have messages to send,
// too, and programs have functions of their own for it.
func sendsToSQS(h hit, files []*source) bool {
	if publishMade().MatchString(h.before()) {
		return false
	}
	if strings.HasPrefix(h.group(0), "new") || sqsRequest().MatchString(strings.Join(h.arguments(), ",")) {
		return true
	}
	_, own := definition(files, strings.Trim(h.group(0), ".({ \t\r\n"))
	return !own && sqsReceiver().MatchString(h.before())
}

// sentToSQS reads a call with the parts of its message, which may be made before it.
func sentToSQS(h hit, files []*source) publish {
	end := h.callEnd()
	call := publish{hit: h, kind: sqsKind, until: h.line(end)}
	call.topic = partOfMessage(h, end, queueGiven(), files)
	call.key = partOfMessage(h, end, groupGiven(), files).text
	return call
}

// partOfMessage is what a call is given for a part of its message: among its arguments, or else
// near it, the nearest before it first, or else anywhere.
func partOfMessage(h hit, end int, part *regexp.Regexp, files []*source) expression {
	if list := partsIn(span{h.source, h.at, end}, part); len(list) > 0 {
		return list[0]
	}
	from := h.starts[max(h.line(h.at)-nearPublish, 1)-1]
	if list := partsIn(span{h.source, from, h.at}, part); len(list) > 0 {
		return list[len(list)-1]
	}
	for _, s := range files {
		if list := partsIn(s.whole(), part); len(list) > 0 {
			return list[0]
		}
	}
	return expression{source: h.source, at: h.at}
}

// partsIn are the expressions behind the names that a pattern finds. A name that is a value as
// well, as {QueueUrl} in JavaScript, is its group.
func partsIn(x span, part *regexp.Regexp) []expression {
	const longest = 300
	var list []expression
	for _, h := range x.find(part, mostHits) {
		value, ends := cutValue(h.text[h.end:min(len(h.text), h.end+longest)], ",;\n")
		if value = strings.TrimSpace(value); h.captured().text != "" {
			list = append(list, h.captured())
		} else if ends && value != "" {
			list = append(list, expression{x.s, h.end, value})
		}
	}
	return list
}
