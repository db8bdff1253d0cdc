package sqsbroker

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// The log reads an event's id from a binary attribute. A consumer that did not would apply nothing, and the target would be blamed.
func TestTheConsumerOfSQSReadsAttributesOfBothTypes(t *testing.T) {
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"QueueUrls": ["/0/orders"], "Messages": [{"Body": "{}", "ReceiptHandle": "r", "MessageAttributes": {
			"text": {"DataType": "String", "StringValue": "e1"}, "binary": {"DataType": "Binary", "BinaryValue": "ZTI="}}}]}`)
	}))
	defer endpoint.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var got map[string][]string
	err := consume(ctx, broker.Subscription{URL: endpoint.URL, ConsumerName: "test", HandleMessage: func(_ context.Context, m broker.Message) error {
		got = m.Header
		cancel()
		return nil
	}})
	if want := map[string][]string{"text": {"e1"}, "binary": {"e2"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("%q, want %q; the consumer ended with %v", got, want, err)
	}
}
