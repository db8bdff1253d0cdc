package sqsbroker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// What is part of a stream, and what is left of it.
func testQueues(t *testing.T, s *SQS) {
	one := freshStream(t, s, "orders-*", "payments")
	if one.Topic() != "payments" || one.Name() != "orders-*" {
		t.Errorf("%s, publish to %s", one.Name(), one.Topic())
	}
	c := connect(t, one.Address(""))
	for _, name := range []string{"orders-eu", "other"} {
		if _, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name}); err != nil {
			t.Fatal(err)
		}
	}
	publish(t, c, urlOf(t, c, "payments"), "a")
	publish(t, c, urlOf(t, c, "other"), "b")
	publish(t, c, urlOf(t, c, "orders-eu"), "c")
	if got := bodies(t, one, 1); got != "a c" {
		t.Errorf("the log is %q", got)
	}
	if err := one.Drop(t.Context()); err != nil {
		t.Fatal(err)
	}
	all := freshStream(t, s)
	if _, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("made-later")}); err != nil {
		t.Fatal(err)
	}
	publish(t, c, urlOf(t, c, "made-later"), "c")
	publish(t, c, urlOf(t, c, "other"), "d")
	if got := bodies(t, all, 1); got != "c" {
		t.Errorf("without topics the log is %q", got)
	}
	for range 2 { // the second time there is nothing to do
		if err := all.Drop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	existing, err := s.client.listQueueURLs(t.Context())
	if err != nil || len(existing) != 1 || existing["other"] == "" {
		t.Errorf("there are %v, %v", existing, err)
	}
	for _, address := range existing {
		if err := s.client.deleteQueue(t.Context(), address); err != nil {
			t.Error(err)
		}
	}
}

func testConsumers(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	c := connect(t, stream.Address(""))
	dead, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("dead")})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("kitchen"), Attributes: map[string]string{
		"VisibilityTimeout": "600", "RedrivePolicy": `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead","maxReceiveCount":"5"}`,
	}}); err != nil {
		t.Fatal(err)
	}
	publish(t, c, dead.QueueUrl, "x")
	queue := urlOf(t, c, "kitchen")
	publish(t, c, queue, "a", "b", "c")
	want := broker.Consumer{Name: "kitchen", Pending: 3, AckWait: 10 * time.Minute, Durable: true}
	look := func() {
		t.Helper()
		list, err := stream.Consumers(t.Context())
		if err != nil || len(list) != 2 || !reflect.DeepEqual(list[0], want) || list[1].Name != stream.Topic() {
			t.Errorf("got %+v, %v, want %+v", list, err, want)
		}
	}
	look()
	got := take(t, c, queue, 2)
	want.Pending, want.AckPending = 1, 2
	look()
	if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: got[0].ReceiptHandle}); err != nil {
		t.Fatal(err)
	}
	want.AckPending = 1
	look()
	if err := stream.ForceRedelivery(t.Context(), 500*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	again := take(t, c, queue, 2)
	if !slices.ContainsFunc(again, func(m sqsMessage) bool { return *m.Body == *got[1].Body }) {
		t.Errorf("%s does not come again", *got[1].Body)
	}
	want.Pending, want.AckPending, want.Redelivered = 0, 2, 1
	look()
}

// What was handed to a client that is gone comes to the next at once.
func testGone(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	c := connect(t, stream.Address(""))
	queue := urlOf(t, c, stream.Topic())
	ctx, leave := context.WithCancel(t.Context())
	waits := make(chan error, 1)
	go func() {
		_, err := c.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queue, WaitTimeSeconds: 20, VisibilityTimeout: 600})
		waits <- err
	}()
	for s.gateway.addToReceiverCount(stream.Topic(), 0) == 0 {
		time.Sleep(10 * time.Millisecond)
	}
	leave()
	if err := <-waits; !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	publish(t, c, queue, "a")
	if got := take(t, c, queue, 1); *got[0].Body != "a" {
		t.Errorf("got %s", *got[0].Body)
	}
}

func testStrangers(t *testing.T, s *SQS) {
	if list, err := s.UnproxiedConnections(t.Context(), nil); err != nil || len(list) != 0 {
		t.Fatalf("without strangers there are %q, %v", list, err)
	}
	for _, addr := range []string{s.Addr(), s.client.addr} {
		host, port, err := net.SplitHostPort(addr)
		if err != nil {
			t.Fatal(err)
		}
		stranger := exec.CommandContext(t.Context(), "bash", "-c", fmt.Sprintf("exec 3<>/dev/tcp/%s/%s; echo there; read", host, port))
		in, err := stranger.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		out, err := stranger.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := stranger.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := out.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		list, err := s.UnproxiedConnections(t.Context(), nil)
		if err != nil || !slices.Equal(list, []string{`a connection to the broker by "bash"`}) {
			t.Errorf("at %s there are %q, %v", addr, list, err)
		}
		_ = in.Close()
		_ = stranger.Wait() // read ends without a line
	}
}

func testCrash(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	c := connect(t, stream.Address(""))
	queue := urlOf(t, c, stream.Topic())
	publish(t, c, queue, "a", "b")
	held := take(t, c, queue, 1)[0]
	addr := s.Addr()
	for range 2 { // the second time it is dead
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := net.Dial("tcp", addr); err == nil {
		t.Error("a killed broker takes connections")
	}
	if err := s.Check(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("got %v", err)
	}
	if got := bodies(t, stream, 1); got != "a b" {
		t.Errorf("while it is dead the log is %q", got)
	}
	for range 2 { // the second time it runs
		if err := s.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if s.Addr() != addr {
		t.Errorf("it was at %s and is at %s", addr, s.Addr())
	}
	// What was received is still its consumer's, whose old connections are broken.
	c = connect(t, stream.Address(""))
	if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: held.ReceiptHandle}); err != nil {
		t.Error(err)
	}
	if list, err := stream.Consumers(t.Context()); err != nil || list[0].Pending != 1 || list[0].AckPending != 0 {
		t.Errorf("after the crash it holds %+v, %v", list, err)
	}
}

// Of sends that a crash strikes the log has what is in the queue, no more and no less, in
// its order, and with that all that were acknowledged.
func testCrashWhileSending(t *testing.T, s *SQS) {
	stream := freshStream(t, s, "orders.fifo")
	c := connect(t, stream.Address(""))
	queue := urlOf(t, c, stream.Topic())
	var acknowledged sync.Map
	var senders sync.WaitGroup
	some := make(chan struct{})
	killed := make(chan struct{})
	for i := range 8 {
		senders.Go(func() {
			for n := 0; ; n++ {
				body := fmt.Sprint(i, "-", n)
				if _, err := c.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: &body, MessageGroupId: aws.String("c1")}); err != nil {
					return
				}
				acknowledged.Store(body, true)
				select {
				case some <- struct{}{}:
				case <-killed:
				}
			}
		})
	}
	for range 40 {
		<-some
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	close(killed)
	log, err := stream.Log(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	senders.Wait()
	if err := s.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	c = connect(t, stream.Address(""))
	for i, m := range log.Messages {
		got := take(t, c, queue, 1)[0]
		if *got.Body != string(m.Data) {
			t.Fatalf("message %d of the log is %s, of the queue %s", i+1, m.Data, *got.Body)
		}
		acknowledged.Delete(*got.Body)
		if _, err := c.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: got.ReceiptHandle}); err != nil {
			t.Fatal(err)
		}
	}
	acknowledged.Range(func(body, _ any) bool {
		t.Errorf("%s was acknowledged and is not in the log", body)
		return true
	})
	if list, err := stream.Consumers(t.Context()); err != nil || list[0].Pending != 0 || len(log.Messages) < 40 {
		t.Errorf("the log has %d messages, and besides them the queue has %+v, %v", len(log.Messages), list, err)
	}
}

// An emulator that dies has lost what it held, and nobody is told otherwise.
func testDeath(t *testing.T, s *SQS) {
	if err := s.Managed.(managedService).childProcess.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := s.Check(); err == nil || !strings.Contains(err.Error(), "elasticmq was ended by the signal: killed") {
		t.Errorf("got %v", err)
	}
	if err := s.Restart(t.Context()); err == nil || !strings.Contains(err.Error(), "the emulator and its messages are lost") {
		t.Errorf("got %v", err)
	}
}

func testDeadLetters(t *testing.T, s *SQS) {
	stream := freshStream(t, s)
	c := connect(t, stream.Address(""))
	for _, queue := range []*sqs.CreateQueueInput{{QueueName: aws.String("aside")}, {QueueName: aws.String("work"), Attributes: map[string]string{
		"VisibilityTimeout": "0", "RedrivePolicy": `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:aside","maxReceiveCount":"1"}`,
	}}} {
		if _, err := c.CreateQueue(t.Context(), queue); err != nil {
			t.Fatal(err)
		}
	}
	look := func() []broker.DeadLetter {
		letters, err := stream.DeadLetters(t.Context(), func(string) bool { return true })
		if err != nil {
			t.Fatal(err)
		}
		return letters
	}
	work := urlOf(t, c, "work")
	if publish(t, c, work, "a"); len(look()) > 0 {
		t.Error("a message that waits counts as a dead letter")
	}
	for deadline := time.Now().Add(time.Minute); len(look()) == 0 && time.Now().Before(deadline); {
		if _, err := c.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: work}); err != nil {
			t.Fatal(err)
		}
	}
	if got := look(); len(got) != 1 || got[0].Queue != "aside" || !got[0].WasMoved {
		t.Errorf("a second look finds %+v", got)
	}
}
