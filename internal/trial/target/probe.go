package target

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	// The time between two readiness checks grows from minProbeInterval to maxProbeInterval, because each check
	// may make the process run a database query.
	minProbeInterval = 10 * time.Millisecond
	maxProbeInterval = 250 * time.Millisecond
	// probeTimeout is how long one readiness check waits for a response.
	probeTimeout = 5 * time.Second
	// healthCheckTimeout is an engine's default.
	healthCheckTimeout = 30 * time.Second
	// maxBodyExcerptBytes is how much of a response body an error shows.
	maxBodyExcerptBytes = 200
	// startupClockInterval is the interval at which the probe measures how long a process has been starting.
	startupClockInterval = 50 * time.Millisecond
	// A process that is short of CPU time may take up to maxTimeoutFactor times its readiness timeout to start.
	// cpuWaitCheckInterval is how often the probe checks how long the process has waited for a CPU.
	maxTimeoutFactor     = 5
	cpuWaitCheckInterval = time.Second
)

// readinessProbe checks whether a started process is ready. The probe does not use a proxy, so its requests are
// not in the history.
type readinessProbe struct {
	rule          targets.Ready
	logPattern    *regexp.Regexp
	port          string
	connect       func(ctx context.Context) (net.Conn, error)
	hasSubscribed func() bool
	// checkHealth is nil unless the health check of a compose service has to pass too. Without needsPort, it decides alone.
	checkHealth             func(context.Context) (result string, isHealthy bool)
	needsPort               bool
	logLineMatched          chan struct{} // closed by the first line that matches
	closeLogLineMatchedOnce sync.Once
	// lastProgress is [Group.LastStartProgress] for the probe's instance.
	lastProgress func() time.Duration

	mu         sync.Mutex
	lastResult string
}

// newProbe returns the readiness probe for the instance, or nil if the instance's role has no readiness rule.
func newProbe(in *Instance) (*readinessProbe, error) {
	if !in.HasReadyRule() {
		return nil, nil
	}
	p := &readinessProbe{rule: in.ReadyRule, port: in.Addresses.Port, connect: in.dial, hasSubscribed: in.HasSubscribed, logLineMatched: make(chan struct{})}
	p.lastProgress = func() time.Duration {
		if in.group == nil || in.group.LastStartProgress == nil {
			return 0
		}
		return in.group.LastStartProgress(in.ID)
	}
	if in.ReadyRule.Port && in.image.healthCheck() != nil {
		p.checkHealth, p.needsPort = in.image.checkHealth, in.group != nil || in.image.config.Port != 0
	}
	if in.ReadyRule.Log != "" {
		pattern, err := regexp.Compile(in.ReadyRule.Log)
		if err != nil {
			return nil, fmt.Errorf("ready.log: %w", err)
		}
		p.logPattern = pattern
	}
	return p, nil
}

// logLineCallback returns the function that takes each line of the process's output, or nil if the probe does not read
// the log.
func (p *readinessProbe) logLineCallback() func(string) {
	if p == nil || p.logPattern == nil {
		return nil
	}
	return func(lineWatcher string) {
		select {
		case <-p.logLineMatched:
		default:
			if p.logPattern.MatchString(lineWatcher) {
				p.closeLogLineMatchedOnce.Do(func() { close(p.logLineMatched) })
			}
		}
	}
}

// String describes the condition that the probe waits for, and the result of the last check.
func (p *readinessProbe) String() string {
	text := fmt.Sprintf("a line of its log that matches %q", p.rule.Log)
	switch {
	case p.rule.Get != "":
		text = fmt.Sprintf("a 2xx to GET %s on its port %s", p.rule.Get, p.port)
	case p.checkHealth != nil:
		text = "the health check of its compose service to pass"
	case p.rule.Port:
		text = fmt.Sprintf("its port %s to take connections", p.port)
	case p.rule.Subscribed:
		text = "it to ask the broker for messages"
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lastResult != "" {
		text += "; last seen: " + p.lastResult
	}
	return text
}

// pollUntilReady returns nil when the process is ready, or the context's error.
func (p *readinessProbe) pollUntilReady(ctx context.Context) error {
	if p.logPattern != nil {
		select {
		case <-p.logLineMatched:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	try, timeout := p.checkPort, probeTimeout
	if p.checkHealth != nil {
		try, timeout = p.checkPortAndHealth, healthCheckTimeout
	} else if p.rule.Get != "" {
		try = p.checkHTTPGet
	} else if p.rule.Subscribed {
		try = func(context.Context) (string, bool) { return "", p.hasSubscribed() }
	}
	for begin := time.Now(); ; {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		result, up := try(attempt)
		cancel()
		if up {
			return nil
		}
		if ctx.Err() == nil { // after a cancellation, the result says nothing about the process
			p.mu.Lock()
			p.lastResult = result
			p.mu.Unlock()
		}
		if err := wait.Sleep(ctx, p.pauseAfter(time.Since(begin))); err != nil {
			return err
		}
	}
}

// pauseAfter returns the time until the next check. It is a small part of the start so far, because a trial loses it at each start.
func (p *readinessProbe) pauseAfter(waited time.Duration) time.Duration {
	const startTimePerPause = 6
	if !p.rule.Subscribed { // a consumer needs the time for its other subscriptions
		waited /= startTimePerPause
	}
	return min(minProbeInterval+waited, maxProbeInterval)
}

func (p *readinessProbe) checkPort(ctx context.Context) (result string, up bool) {
	conn, err := p.connect(ctx)
	if err != nil {
		return probeFailureReason(err), false
	}
	_ = conn.Close()
	return "", true
}

func (p *readinessProbe) checkPortAndHealth(ctx context.Context) (result string, up bool) {
	if result, up := p.checkPort(ctx); p.needsPort && !up {
		return "port " + p.port + ": " + result, false
	}
	return p.checkHealth(ctx)
}

func (p *readinessProbe) checkHTTPGet(ctx context.Context) (result string, up bool) {
	// This transport ignores proxy settings of the environment, and keeps no connection open.
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return p.connect(ctx) },
	}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort("127.0.0.1", p.port)+p.rule.Get, nil)
	if err != nil {
		return err.Error(), false
	}
	response, err := transport.RoundTrip(request) // RoundTrip follows no redirect, so a 3xx means not ready
	if err != nil {
		return probeFailureReason(err), false
	}
	defer func() { _ = response.Body.Close() }()
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxBodyExcerptBytes)) // a partial body is shown too
	if response.StatusCode/100 == 2 {
		return "", true
	}
	result = fmt.Sprintf("status %d", response.StatusCode)
	if text := strings.TrimSpace(strings.ToValidUTF8(string(body), "?")); text != "" {
		result += fmt.Sprintf(": %q", text)
	}
	return result, false
}

// probeFailureReason describes why a readiness check got no response. The text omits the network address.
func probeFailureReason(err error) string {
	if netErr, ok := errors.AsType[net.Error](err); ok && netErr.Timeout() {
		return fmt.Sprintf("no answer within %v", probeTimeout)
	}
	return connectionFailureReason(err)
}

// awaitReady waits until the process is ready. It returns false if the process exits or the context ends first.
// When the timeout expires, awaitReady calls onLate once (unless onLate is nil) and keeps waiting.
//
// Time in which the harness got no CPU does not count toward the timeout, because the process may have got none
// either. Time in which the process waited for a CPU is also excluded, up to a limit. The timeout starts again
// whenever the process makes progress on a backlog.
func (p *readinessProbe) awaitReady(ctx context.Context, process Process, timeout time.Duration, onLate func()) bool {
	ctx, cancel := context.WithCancel(ctx)
	up := make(chan struct{})
	var polling sync.WaitGroup
	defer polling.Wait()
	defer cancel()
	polling.Go(func() {
		if p.pollUntilReady(ctx) == nil {
			close(up)
		}
	})
	ticker := time.NewTicker(startupClockInterval)
	defer ticker.Stop()
	begin := time.Now()
	var turns history.StallDetector
	var counted, previous, progressAt time.Duration
	nextCheck := timeout
	for {
		select {
		case <-up:
			return true
		case <-process.Done():
			return false
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
		now := time.Since(begin)
		if _, stalled := turns.Tick(now); !stalled {
			counted += now - previous
		}
		previous = now
		if at := p.lastProgress(); at != progressAt {
			progressAt, counted, nextCheck = at, 0, timeout
		}
		if onLate == nil || counted <= nextCheck {
			continue
		}
		if nextCheck = counted + cpuWaitCheckInterval; counted > timeout+min(cpuWaitTime(process), (maxTimeoutFactor-1)*timeout) {
			onLate()
			onLate = nil
		}
	}
}

// cpuWaitTime returns how long the process has waited for a processor. It returns 0 if that is unknown, as for a
// container.
func cpuWaitTime(p Process) time.Duration {
	if reporter, ok := p.(interface{ Starved() time.Duration }); ok {
		return reporter.Starved()
	}
	return 0
}
