package sqsbroker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"html"
	"maps"
	"net/url"
	"regexp"
	"strings"
	"sync"
)

const (
	scopeAttribute = "DeduplicationScope"
	groupScope     = "messageGroup"
	// mostID is the longest deduplication id that SQS takes.
	mostID = 128
)

// scopedID is a deduplication id that the door has made.
var scopedID = regexp.MustCompile(`scoped-[0-9a-f]+`)

// scopes are the FIFO queues that look for repeats within each message group. The emulator always looks in
// the whole queue, and would drop events that SQS keeps. So the door gives it ids made of the group and the
// client's id, and gives the client's back to who receives. The zero value is ready.
type scopes struct {
	mu      sync.Mutex
	byGroup map[string]bool
	ids     map[inQueue]string // the clients', by ours
}

// set notes the scope of a queue; an empty one changes nothing.
func (s *scopes) set(queue, scope string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byGroup == nil {
		s.byGroup, s.ids = map[string]bool{}, map[inQueue]string{}
	}
	if scope != "" && isFIFO(queue) {
		s.byGroup[queue] = scope == groupScope
	}
}

func (s *scopes) forget(match func(queue string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.byGroup, func(queue string, _ bool) bool { return match(queue) })
	maps.DeleteFunc(s.ids, func(in inQueue, _ string) bool { return match(in.queue) })
}

// withoutScope is a change of a FIFO queue's attributes without its scope and the limit that goes with
// it, both of which the emulator refuses.
func withoutScope(c *call, body []byte) []byte {
	if !isFIFO(c.queue()) {
		return body
	}
	rest := c.attributes()
	delete(rest, scopeAttribute)
	delete(rest, "FifoThroughputLimit")
	return withAttributes(body, rest)
}

// narrow returns a send as the emulator is to get it.
func (s *scopes) narrow(queue string, body []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.byGroup[queue] {
		return body
	}
	return withIDs(body, func(field func(string) string) string {
		// Without an id SQS takes the hash of the content for one.
		theirs := cmp.Or(field("MessageDeduplicationId"), fmt.Sprintf("%x", sha256.Sum256([]byte(field("MessageBody")))))
		if len(theirs) > mostID || strings.ContainsFunc(theirs, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return theirs // to be refused
		}
		ours := fmt.Sprintf("scoped-%x", sha256.Sum256([]byte(field("MessageGroupId")+" "+theirs)))
		s.ids[inQueue{queue, ours}] = theirs
		return ours
	})
}

// restore returns received messages with the ids that their senders gave them.
func (s *scopes) restore(queue string, body []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return scopedID.ReplaceAllFunc(body, func(ours []byte) []byte {
		switch theirs, known := s.ids[inQueue{queue, string(ours)}]; {
		case !known:
			return ours
		case isJSON(body):
			return []byte(strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(theirs))
		default:
			return []byte(html.EscapeString(theirs))
		}
	})
}

// withIDs is a send, of either protocol, in which each message has the deduplication id that is made of its fields.
func withIDs(body []byte, idOf func(field func(name string) string) string) []byte {
	inJSON := func(told map[string]any) {
		entries, batch := told["Entries"].([]any)
		if !batch {
			entries = []any{told}
		}
		for _, e := range entries {
			if entry, ok := e.(map[string]any); ok {
				entry["MessageDeduplicationId"] = idOf(func(name string) string {
					text, _ := entry[name].(string)
					return text
				})
			}
		}
	}
	inForm := func(form url.Values) {
		for key := range maps.Clone(form) {
			if at, found := strings.CutSuffix(key, "MessageBody"); found {
				form.Set(at+"MessageDeduplicationId", idOf(func(name string) string { return form.Get(at + name) }))
			}
		}
	}
	return editRequest(body, inJSON, inForm)
}
