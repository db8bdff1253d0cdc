package propose

import (
	"regexp"
	"strings"
)

var (
	// headerAdded is a header that is given by itself: to a record in Java, to a list in Python
	// or Go.
	headerAdded = lazily(`(?:\bRecordHeader\(|\bheaders\(\)\s*\.\s*add\(|\.(?:setHeader|addHeader|header)\(|\bheaders\.append\(\s*\()\s*([^,()\n]+),|\b\w+\.(?:RecordHeader|Header)\{\s*(?:Key:\s*)?([^,{}\n]+)`)
	headerKey   = lazily(`(?:^|[({,\[])\s*(?:Key:\s*)?(?:\[\]byte\()?(['"]?[\w.-]+['"]?|\[[\w.]+\])\)?\s*(?:[:,=}]|$)`)
	// attributeMade is a message attribute of SQS, wherever it is put: its value tells it.
	attributeMade = lazily(`(['"]?\b[\w.-]+['"]?|\[[\w.]+\])\]?\s*[:,=]\s*(?:&?(?:[\w.]+\.)?MessageAttributeValue\b|\{\s*['"]?(?:DataType|StringValue)\b)`)
	// listOfObjects are the headers of node-rdkafka, which have no name.
	listOfObjects = lazily(`,\s*(\[)\s*\{`)
	// bareID is the header that Debezium's outbox gives to a message.
	bareID = lazily(`(?i)^id$`)
)

// headerLike is the first header of a message whose name is such a one.
func headerLike(like *regexp.Regexp, calls []publish, files []*source) rule {
	for _, call := range calls {
		for _, x := range messageTexts(call, files) {
			for _, e := range headerNames(x) {
				for _, m := range e.meanings(files, mostSteps) {
					if like.MatchString(m.text) {
						return headerRule(m.text, e.where())
					}
				}
			}
		}
	}
	return rule{}
}

// messageTexts are where the message of a call is made: the lines near it, and the functions
// that it names.
func messageTexts(call publish, files []*source) []span {
	list := []span{call.message()}
	for _, name := range aWord().FindAllString(call.lines(call.line(call.at), call.until), 40) {
		if named, ok := definition(files, name); ok {
			list = append(list, named)
		}
	}
	return list
}

// headerNames are the names of the headers that a part of a file gives to messages.
func headerNames(x span) []expression {
	var list []expression
	s := x.s
	for _, h := range x.find(headerAdded(), mostHits) {
		list = append(list, h.captured())
	}
	made := x.find(headersMade(), mostHits)
	if s.lang == node {
		made = append(made, x.find(listOfObjects(), mostHits)...)
	}
	for _, h := range made {
		inner := x.inBrackets(h.part(1).at)
		for _, item := range splitTop(inner.text()) {
			at := inner.from + strings.Index(inner.text(), item)
			item = strings.TrimSpace(item)
			if s.lang == java {
				item = strings.Replace(item, " to ", ":", 1) // an entry in Kotlin
			}
			if s.lang != node && s.lang != python || strings.HasPrefix(item, "(") || strings.HasPrefix(item, "{") || strings.HasPrefix(item, "[") && !strings.Contains(item, "]:") {
				item = strings.TrimSpace(strings.TrimLeft(item, "({["))
			}
			if key := submatch(headerKey(), item); key != "" {
				list = append(list, expression{s, at, nameOfKey(s, key)})
			}
		}
	}
	for _, h := range x.find(attributeMade(), mostHits) {
		list = append(list, h.part(1).with(nameOfKey(s, h.group(1))))
	}
	return list
}

// nameOfKey is the expression of a key: in an object of JavaScript it is its own name, unless it
// is in brackets.
func nameOfKey(s *source, key string) string {
	name := strings.Trim(key, "[]")
	if s.lang == node && name == key && variableName().MatchString(name) {
		return `"` + name + `"`
	}
	return name
}
