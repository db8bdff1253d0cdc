package propose

import "strings"

// payloadGiven is the object in a message of Spring's.
var payloadGiven = lazily(`\.(?:payload|withPayload)\(\s*`)

// handedTo are the objects that calls are given as a message, where the client makes JSON of
// them.
func handedTo(calls []publish, files []*source) []literal {
	var list []literal
	for _, call := range calls {
		if call.kind != kafkaKind && call.kind != sqsKind {
			continue // the place of another may be no call: the protocol of NATS as a text
		}
		switch arguments := call.arguments(); {
		case call.lang == python && call.kind == kafkaKind:
			list = append(list, objectOf(call.hit, argument(arguments, "value", 1))...)
		case call.lang == java:
			if len(arguments) > 1 {
				list = append(list, javaObject(call.hit, arguments[len(arguments)-1], files)...)
			}
			end := max(call.end, call.starts[min(call.until, len(call.starts)-1)])
			for _, e := range partsIn(span{call.source, call.at, end}, payloadGiven()) {
				list = append(list, javaObject(call.hit, e.text, files)...)
			}
		}
	}
	return list
}

// objectOf reads a dictionary that is given at a place, or that was given a name before.
func objectOf(h hit, value string) []literal {
	at := h.at + max(0, strings.Index(h.text[h.at:], value))
	if variableName().MatchString(value) {
		made, ok := h.ahead().last(objectSetTo(value))
		if !ok {
			return nil
		}
		at = made.end - 1
	} else if !strings.HasPrefix(value, "{") {
		return nil
	}
	return literalAt(h.source, at, objectKeys(h.objectAt(at).text(), 0))
}
