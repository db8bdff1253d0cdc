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
	// maxDeduplicationID is the length of the longest deduplication id that SQS accepts.
	mostID = 128
)

// scopedIDPattern matches a deduplication id that the gateway has generated.
var scopedID = regexp.MustCompile(`scoped-[0-9a-f]+`)

// deduplicationScopes tracks the FIFO queues that deduplicate within each message group. The emulator always
// deduplicates across the whole queue, and would drop events that SQS keeps. So the gateway replaces each id with
// a hash of the group and the id, and restores the original id for receivers. The zero value is ready to use.
type scopes struct {
	mu      sync.Mutex
	byGroup map[string]bool
	ids     map[inQueue]string // the client's id for each generated id
}

// set records the scope of a queue. An empty scope changes nothing.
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

// withoutScope removes the deduplication scope and the related throughput limit from a SetQueueAttributes request
// for a FIFO queue. The emulator refuses both.
func withoutScope(c *call, body []byte) []byte {
	if !isFIFO(c.queue()) {
		return body
	}
	rest := c.attributes()
	delete(rest, scopeAttribute)
	delete(rest, "FifoThroughputLimit")
	return withAttributes(body, rest)
}

// scopeIDs replaces the deduplication ids in a send, if the queue deduplicates by group.
func (s *scopes) narrow(queue string, body []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.byGroup[queue] {
		return body
	}
	return withIDs(body, func(field func(string) string) string {
		// For a message without an id, SQS uses the hash of the content.
		theirs := cmp.Or(field("MessageDeduplicationId"), fmt.Sprintf("%x", sha256.Sum256([]byte(field("MessageBody")))))
		if len(theirs) > mostID || strings.ContainsFunc(theirs, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return theirs // the emulator must refuse this invalid id
		}
		ours := fmt.Sprintf("scoped-%x", sha256.Sum256([]byte(field("MessageGroupId")+" "+theirs)))
		s.ids[inQueue{queue, ours}] = theirs
		return ours
	})
}

// restoreIDs puts the senders' deduplication ids back into received messages.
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

// withDeduplicationIDs sets the deduplication id of each message in a send, in either protocol. The function idOf
// computes the id from the message's fields.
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
