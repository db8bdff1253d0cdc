package capture

import (
	"io"

	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

// maxLoggedAnswerBytes limits the memory for all answers.
const maxLoggedAnswerBytes = 4 * har.MaxBytes

// exchangeLog keeps exchanges up to the limits of a stored recording.
type exchangeLog struct {
	exchanges                 []*har.Exchange
	requestBytes, answerBytes int
}

func (l *exchangeLog) isFull() bool {
	return l.requestBytes >= har.MaxBytes || l.answerBytes >= maxLoggedAnswerBytes || len(l.exchanges) >= har.MaxExchanges
}

func (l *exchangeLog) add(x *har.Exchange) (isAdded bool) {
	const usualHeaderBytes = 2 << 10
	if l.isFull() {
		return false
	}
	l.exchanges = append(l.exchanges, x)
	l.requestBytes += usualHeaderBytes + len(x.Body)
	l.answerBytes += len(x.Answer.Body)
	return true
}

// recordedBody copies an answer while its client reads it, so that a stream is not held back.
type recordedBody struct {
	io.ReadCloser
	proxy    *Proxy
	exchange *har.Exchange
}

func (b *recordedBody) Read(buffer []byte) (int, error) {
	n, err := b.ReadCloser.Read(buffer)
	b.proxy.mu.Lock()
	defer b.proxy.mu.Unlock()
	if answer := &b.exchange.Answer; len(answer.Body) <= har.MaxAnswerBytes {
		answer.Body = append(answer.Body, buffer[:n]...)
		b.proxy.log.answerBytes += n
	}
	return n, err
}

// Exchanges returns the recording so far, in the order of the answers.
func (p *Proxy) Exchanges() (list []har.Exchange) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, x := range p.log.exchanges {
		list = append(list, *x)
	}
	return list
}

// IsFull reports whether further requests are only passed on.
func (p *Proxy) IsFull() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.isFull()
}

// Forget empties the recording.
func (p *Proxy) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.log, p.renewals = exchangeLog{}, nil
}
