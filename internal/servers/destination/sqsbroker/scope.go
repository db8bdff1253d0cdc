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
	deduplicationScopeAttribute = "DeduplicationScope"
	scopeMessageGroup           = "messageGroup"
	// maxDeduplicationIDLength is the length of the longest deduplication id that SQS accepts.
	maxDeduplicationIDLength = 128
)

// scopedIDPattern matches a deduplication id that the gateway has generated.
var scopedIDPattern = regexp.MustCompile(`scoped-[0-9a-f]+`)

// deduplicationScopes tracks the FIFO queues that deduplicate within each message group. The emulator always
// deduplicates across the whole queue, and would drop events that SQS keeps. So the gateway replaces each id with
// a hash of the group and the id, and restores the original id for receivers. The zero value is ready to use.
type deduplicationScopes struct {
	mu                   sync.Mutex
	isGroupScopedByQueue map[string]bool
	originalIDByScopedID map[queueScopedID]string // the client's id for each generated id
}

// setQueueScope records the scope of a queue. An empty scope changes nothing.
func (s *deduplicationScopes) setQueueScope(queue, scope string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isGroupScopedByQueue == nil {
		s.isGroupScopedByQueue, s.originalIDByScopedID = map[string]bool{}, map[queueScopedID]string{}
	}
	if scope != "" && isFIFO(queue) {
		s.isGroupScopedByQueue[queue] = scope == scopeMessageGroup
	}
}

func (s *deduplicationScopes) forgetQueues(match func(queue string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.isGroupScopedByQueue, func(queue string, _ bool) bool { return match(queue) })
	maps.DeleteFunc(s.originalIDByScopedID, func(in queueScopedID, _ string) bool { return match(in.queue) })
}

// removeScopeAttributes removes the attributes DeduplicationScope and FifoThroughputLimit from a SetQueueAttributes request
// for a FIFO queue. The emulator refuses both attributes.
func removeScopeAttributes(c *apiCall, body []byte) []byte {
	if !isFIFO(c.queueName()) {
		return body
	}
	rest := c.queueAttributes()
	delete(rest, deduplicationScopeAttribute)
	delete(rest, "FifoThroughputLimit")
	return replaceQueueAttributes(body, rest)
}

// scopeIDsToMessageGroup replaces each deduplication id in a send request with a hash of the message group and the id. It
// does so only if the queue deduplicates within each group.
func (s *deduplicationScopes) scopeIDsToMessageGroup(queue string, body []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isGroupScopedByQueue[queue] {
		return body
	}
	return withDeduplicationIDs(body, func(field func(string) string) string {
		// For a message without an id, SQS uses the hash of the content.
		clientID := cmp.Or(field("MessageDeduplicationId"), fmt.Sprintf("%x", sha256.Sum256([]byte(field("MessageBody")))))
		if len(clientID) > maxDeduplicationIDLength || strings.ContainsFunc(clientID, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return clientID // the emulator must refuse this invalid id
		}
		scopedID := fmt.Sprintf("scoped-%x", sha256.Sum256([]byte(field("MessageGroupId")+" "+clientID)))
		s.originalIDByScopedID[queueScopedID{queue, scopedID}] = clientID
		return scopedID
	})
}

// restoreOriginalIDs puts the senders' deduplication ids back into received messages.
func (s *deduplicationScopes) restoreOriginalIDs(queue string, body []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return scopedIDPattern.ReplaceAllFunc(body, func(scopedID []byte) []byte {
		switch clientID, known := s.originalIDByScopedID[queueScopedID{queue, string(scopedID)}]; {
		case !known:
			return scopedID
		case isJSON(body):
			return []byte(strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(clientID))
		default:
			return []byte(html.EscapeString(clientID))
		}
	})
}

// withDeduplicationIDs sets the deduplication id of each message in a send request. The request may use SQS's JSON
// protocol or its older query protocol. The function idOf computes the id from the message's fields.
func withDeduplicationIDs(body []byte, idOf func(field func(name string) string) string) []byte {
	inJSON := func(decoded map[string]any) {
		entries, batch := decoded["Entries"].([]any)
		if !batch {
			entries = []any{decoded}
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
