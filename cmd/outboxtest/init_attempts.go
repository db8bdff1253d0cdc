package main

import (
	"fmt"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
)

// slowStepTime is how long a step of init may last before it is named.
const slowStepTime = 3 * time.Second

// attemptPrinter prints the lines of [service.Service.Tell]. Unless it is verbose, it holds back the starts that have failed, and the steps
// that end soon. It is safe for concurrent use.
type attemptPrinter struct {
	printLine func(label, text string)
	isVerbose bool

	mu       sync.Mutex
	hasBegun bool
	// stepNumber tells a timer whether its step has ended.
	stepNumber, retryCount int
	// retries are the reasons for the later starts, and failure is that of the last start. Neither has been printed.
	retries []string
	failure string
}

func (p *attemptPrinter) tell(label, text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch p.stepNumber++; {
	case p.isVerbose:
		p.printLine(label, text)
	case label == service.LabelFailure:
		p.failure = text
	case label == service.LabelRetry:
		p.retries, p.retryCount, p.failure = append(p.retries, text), p.retryCount+1, ""
	case label == service.LabelStep && p.hasBegun:
		p.printIfSlow(p.stepNumber, text)
	default:
		p.hasBegun = p.hasBegun || label == service.LabelStep
		p.printLine(label, text)
	}
}

// printIfSlow is for a caller that holds the lock.
func (p *attemptPrinter) printIfSlow(stepNumber int, text string) {
	if p.retryCount > 0 {
		text = fmt.Sprintf("%s (start %d)", text, p.retryCount+1)
	}
	time.AfterFunc(slowStepTime, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.stepNumber == stepNumber {
			p.printLine(service.LabelStep, text)
		}
	})
}

// end follows the last start. Its failure is replaced by that of the start which counts, or by "".
func (p *attemptPrinter) end(failure string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stepNumber++; !p.isVerbose {
		p.failure = failure
	}
}

// printAttempts says what init has tried, and why that has not helped.
func (p *attemptPrinter) printAttempts() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, why := range p.retries {
		p.printLine(service.LabelRetry, why)
	}
	if p.failure != "" {
		p.printLine(service.LabelFailure, p.failure)
	}
	p.stepNumber, p.retries, p.failure = p.stepNumber+1, nil, ""
}
