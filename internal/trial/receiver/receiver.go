// Package receiver calls a consumer that serves HTTP, as a load balancer in front of it would.
//
// Such a consumer opens no connection to the destination, so the harness opens one on the consumer's link for each
// event. The link carries a delivery before the consumer gets the request, and an ack or a nak before the sender gets the
// answer. Faults, points and reports therefore treat this consumer like one that reads from a broker.
package receiver

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// maxAnswerBytes limits the body of a consumer's answer, which the harness holds in memory.
const maxAnswerBytes = 8 << 20

// Replica is one instance of the consumer.
type Replica struct {
	IsReady func() bool
	// Dial connects to the instance's port.
	Dial func(context.Context) (net.Conn, error)
	// Link is the instance's link to the destination. Its protocol must be [Balancer.NewCodec].
	Link wire.Entrance
}

// Balancer gives the requests to the ready replicas in turn. It is safe for concurrent use once all replicas are added.
type Balancer struct {
	Replicas []Replica

	callCount       atomic.Uint64
	messageByTicket sync.Map // of the calls in progress
}

// Call implements [broker.ConsumerCall].
func (b *Balancer) Call(ctx context.Context, r *http.Request, body []byte, event *broker.Message) (broker.Answer, error) {
	ticket := b.callCount.Add(1)
	replica, err := b.choose(ticket)
	if err != nil {
		return broker.Answer{}, err
	}
	conn, err := replica.Dial(ctx)
	if err != nil {
		return broker.Answer{}, fmt.Errorf("connect to the consumer: %w", err)
	}
	defer conn.Close()
	request := copyRequest(r, body)
	if event == nil {
		return exchange(conn, request)
	}
	b.messageByTicket.Store(ticket, event)
	defer b.messageByTicket.Delete(ticket)
	return exchangeOverLink(replica.Link, ticket, conn, request)
}

func (b *Balancer) choose(ticket uint64) (Replica, error) {
	for i := range b.Replicas {
		if replica := b.Replicas[(int(ticket-1)+i)%len(b.Replicas)]; replica.IsReady() {
			return replica, nil
		}
	}
	return Replica{}, errors.New("no instance of the consumer is ready")
}

// exchangeOverLink sends the request when the link has carried the delivery, and returns the answer when the link has
// carried that. If a fault breaks the link, the consumer's connection ends too.
func exchangeOverLink(link wire.Entrance, ticket uint64, conn net.Conn, request *http.Request) (broker.Answer, error) {
	consumerEnd, proxyClient := net.Pipe()
	proxyServer, senderEnd := net.Pipe()
	defer senderEnd.Close()
	link.Join(proxyClient, proxyServer)
	answers := make(chan broker.Answer, 1)
	go func() {
		defer consumerEnd.Close()
		if _, err := io.ReadFull(consumerEnd, make([]byte, frameBytes)); err != nil {
			return
		}
		linkEnded := make(chan struct{})
		go func() {
			defer close(linkEnded)
			_, _ = io.Copy(io.Discard, consumerEnd) // nothing follows the delivery
			_ = conn.Close()
		}()
		if answer, err := exchange(conn, request); err == nil {
			answers <- answer
			_, _ = consumerEnd.Write(encodeFrame(uint64(answer.Status))) // the sender's end notices a failure
			<-linkEnded
		}
	}()
	_, err := senderEnd.Write(encodeFrame(ticket))
	if err == nil {
		_, err = io.ReadFull(senderEnd, make([]byte, frameBytes))
	}
	if err != nil {
		return broker.Answer{}, errors.New("the connection to the consumer ended without an answer")
	}
	return <-answers, nil
}

// copyRequest keeps the path, the host and the headers, which a signature may cover.
func copyRequest(r *http.Request, body []byte) *http.Request {
	target := *r.URL
	header := withoutConnectionHeaders(r.Header)
	if _, hasAgent := header["User-Agent"]; !hasAgent {
		header.Set("User-Agent", "") // otherwise Go would add its own
	}
	request := &http.Request{Method: r.Method, URL: &target, Host: r.Host, Header: header, ContentLength: int64(len(body)), Close: true}
	if len(body) > 0 {
		request.Body = io.NopCloser(bytes.NewReader(body))
	}
	return request
}

func withoutConnectionHeaders(h http.Header) http.Header {
	kept := h.Clone()
	for _, name := range []string{"Connection", "Keep-Alive", "Expect", "Upgrade", "Http2-Settings", "Te", "Trailer", "Transfer-Encoding", "Content-Length"} {
		kept.Del(name)
	}
	return kept
}

// exchange sends one request and reads its final answer. The caller must close the connection.
func exchange(conn net.Conn, request *http.Request) (broker.Answer, error) {
	go func() { _ = request.Write(conn) }() // a server may answer before it has read the body
	for in := bufio.NewReader(conn); ; {
		response, err := http.ReadResponse(in, request)
		if err != nil {
			return broker.Answer{}, fmt.Errorf("read the consumer's answer: %w", err)
		}
		if response.StatusCode < http.StatusOK {
			continue
		}
		// The status is the answer, even if the body is cut short.
		body, _ := io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes))
		_, _ = conn.Close(), response.Body.Close() // in this order, because closing the body would read all of it
		header := withoutConnectionHeaders(response.Header)
		if request.Method == http.MethodHead { // there is no body from which the endpoint could tell the length
			header["Content-Length"] = response.Header["Content-Length"]
		}
		return broker.Answer{Status: response.StatusCode, Header: header, Body: body}, nil
	}
}
