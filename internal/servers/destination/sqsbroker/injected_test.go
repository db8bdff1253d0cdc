package sqsbroker

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// The client gets each refusal as an error of SQS, and the log lacks those messages and no others.
func testInjectedErrors(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	proxy, err := wiretest.StartProxy(brokers.SQS, s.Addr(), s.Codec(), "#2 before, with throttling", "#4 before, with batch-entry")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Close() })
	transport := &http.Transport{MaxConnsPerHost: 1} // after a closed connection, the gateway would refuse an entry by itself
	t.Cleanup(transport.CloseIdleConnections)
	httpClient := &http.Client{Transport: transport}
	c := connect(t, stream.Address(proxy.Addr), func(o *sqs.Options) { o.HTTPClient = httpClient })
	queue := urlOf(t, c, stream.Topic())
	batch := func(bodies ...string) (failed string, err error) {
		var entries []types.SendMessageBatchRequestEntry
		for _, body := range bodies {
			entries = append(entries, types.SendMessageBatchRequestEntry{Id: &body, MessageBody: &body})
		}
		result, err := c.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: queue, Entries: entries})
		if err != nil {
			return "", err
		}
		for _, f := range result.Failed {
			failed += fmt.Sprintf("%s %s %t; ", aws.ToString(f.Id), aws.ToString(f.Code), f.SenderFault)
		}
		return failed, nil
	}

	_, err = batch("x", "y")
	if _, isTyped := errors.AsType[*types.RequestThrottled](err); !isTyped || !retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err).Bool() {
		t.Errorf("the library does not take %v for throttling", err)
	}
	if got, err := batch("a", "z", wiretest.Poison, "b"); err != nil || got != "z InternalError false; poison InvalidParameterValue true; " {
		t.Errorf("the failed entries are %q: %v", got, err)
	}
	_, err = c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: aws.String(wiretest.Poison)})
	if err == nil || !strings.Contains(err.Error(), "Message must be shorter than") {
		t.Errorf("a poison message is answered with %v", err)
	}
	const entry = "SendMessageBatchRequestEntry."
	response, err := httpClient.PostForm(*queue, url.Values{"Action": {"SendMessageBatch"}, "Version": {"2012-11-05"},
		entry + "1.Id": {"p"}, entry + "1.MessageBody": {wiretest.Poison}, entry + "2.Id": {"c"}, entry + "2.MessageBody": {"c"}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	if text, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(text), "<Id>p</Id><Code>InvalidParameterValue</Code>") {
		t.Errorf("in the query protocol, the answer is %s: %v", text, err)
	}
	if got, want := proxy.Outcomes(), "throttling throttling ok batch-entry too-large ok too-large too-large ok"; got != want {
		t.Errorf("the proxy saw %q, want %q", got, want)
	}
	if got := bodies(t, stream, 1); got != "a b c" {
		t.Errorf("the log is %q", got)
	}
}
