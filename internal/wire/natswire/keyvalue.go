package natswire

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// bucketStreamPrefix begins the name of the stream that holds a key-value bucket.
const bucketStreamPrefix = "KV_"

// BucketOf returns the key-value bucket whose keys a request writes, reads or watches, or that a reply describes. The result ttl is
// nil unless the message shows how long a key lives, and 0 if keys stay.
func BucketOf(m *frame.Message) (bucket string, ttl *time.Duration) {
	api, isAPI := trimAPIPrefix(m.Subject)
	subject := m.Subject
	if isAPI { // a client with a domain also writes through the API
		subject = api
	}
	if key, isWrite := strings.CutPrefix(subject, "$KV."); isWrite {
		bucket, _, _ = strings.Cut(key, ".")
		return bucket, ttlOfMessage(m)
	}
	if isAPI {
		return bucketReadBy(api), nil
	}
	return bucketDescribedBy(m.Data)
}

// ttlOfMessage reads the header with which a message expires by itself. A plain number means seconds.
func ttlOfMessage(m *frame.Message) *time.Duration {
	for _, text := range m.Header["Nats-TTL"] {
		for _, unit := range []string{"", "s"} {
			if ttl, err := time.ParseDuration(text + unit); err == nil && ttl > 0 {
				return &ttl
			}
		}
	}
	return nil
}

func bucketReadBy(api string) string {
	for _, read := range []string{"DIRECT.GET.", "STREAM.MSG.GET.", "CONSUMER.CREATE."} {
		if rest, found := strings.CutPrefix(api, read+bucketStreamPrefix); found {
			bucket, _, _ := strings.Cut(rest, ".")
			return bucket
		}
	}
	return ""
}

func bucketDescribedBy(body []byte) (bucket string, ttl *time.Duration) {
	var reply struct {
		Config struct {
			Name   string        `json:"name"`
			MaxAge time.Duration `json:"max_age"`
		} `json:"config"`
	}
	if !bytes.HasPrefix(body, []byte(`{"type":"io.nats.jetstream.api.v1.stream_`)) || json.Unmarshal(body, &reply) != nil {
		return "", nil
	}
	if bucket, isBucket := strings.CutPrefix(reply.Config.Name, bucketStreamPrefix); isBucket {
		return bucket, &reply.Config.MaxAge
	}
	return "", nil
}
