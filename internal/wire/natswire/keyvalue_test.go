package natswire

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestBucketOf(t *testing.T) {
	const info = `{"type":"io.nats.jetstream.api.v1.stream_info_response","config":`
	for _, c := range []struct{ subject, ttl, body, want string }{
		{"orders.placed", "30", "{}", " <nil>"},
		{"$KV.locks.relay", "", "", "locks <nil>"},
		{"$KV.locks.relay", "30", "", "locks 30s"},
		{"$JS.hub.API.$KV.locks.relay", "1m", "", "locks 1m0s"},
		{"$JS.API.DIRECT.GET.KV_locks.$KV.locks.relay", "", "", "locks <nil>"},
		{"$JS.API.CONSUMER.CREATE.KV_locks", "", "", "locks <nil>"},
		{"$JS.API.CONSUMER.CREATE.ORDERS", "", "", " <nil>"},
		{"$JS.API.STREAM.INFO.KV_locks", "", "", " <nil>"},
		{"_INBOX.1", "", info + `{"name":"KV_locks","max_age":45000000000}}`, "locks 45s"},
		{"_INBOX.1", "", info + `{"name":"KV_settings","max_age":0}}`, "settings 0s"},
		{"_INBOX.1", "", info + `{"name":"ORDERS","max_age":45000000000}}`, " <nil>"},
	} {
		bucket, ttl := BucketOf(&frame.Message{Subject: c.subject, Header: map[string][]string{"Nats-TTL": {c.ttl}}, Data: []byte(c.body)})
		if got := fmt.Sprint(bucket, " ", ttl); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
