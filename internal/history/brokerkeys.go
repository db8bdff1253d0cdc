package history

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// BrokerKeys follows which roles use the broker's key-value store. Its keys expire by the real clock, and any of them may be a lock.
// The zero value is ready to use.
type BrokerKeys struct {
	guests      Guests
	uses        []bucketUse
	ttlByBucket map[string]time.Duration
}

type bucketUse struct {
	role   faults.Role
	bucket string
}

// Observe adds the next event of a history.
func (k *BrokerKeys) Observe(e *Event) {
	if e.Trial != nil {
		k.guests = e.Trial.Guests
	}
	w := e.Wire
	if w == nil || w.Bucket == "" {
		return
	}
	if w.TTL != nil {
		if k.ttlByBucket == nil {
			k.ttlByBucket = map[string]time.Duration{}
		}
		k.ttlByBucket[w.Bucket] = max(k.ttlByBucket[w.Bucket], *w.TTL)
	}
	isFromClient := w.What == WireRequest || w.What == WireOneWay
	if u := (bucketUse{RoleOf(w.Link), w.Bucket}); isFromClient && !slices.Contains(k.uses, u) {
		if k.uses = append(k.uses, u); k.guests.In(w.Link).Program != "" { // a key does not show which hop needs it
			k.uses = append(k.uses, bucketUse{faults.Consumer, w.Bucket})
		}
	}
}

// Expiring yields a role and a time to live for each bucket that the role uses, unless the traffic shows that its keys stay. The time
// is 0 if the traffic does not show it.
func (k *BrokerKeys) Expiring(yield func(faults.Role, time.Duration) bool) {
	for _, u := range k.uses {
		if ttl, isKnown := k.ttlByBucket[u.bucket]; (ttl > 0 || !isKnown) && !yield(u.role, ttl) {
			return
		}
	}
}
