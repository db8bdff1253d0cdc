package httpfile

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

var (
	endsLogin   = lazyregexp.New(`(?i)/((log|sign)[_-]?out|refresh[_-]?token|(auth|token)/(refresh|revoke)|(change|reset)[_-]?password)$`)
	accountName = lazyregexp.New(`(?i)mail|user|login|name|phone`)
)

// arrange puts each write after the calls that it needs. Only a step of the setup can go to another port.
func (r *reader) arrange(port int) har.Recording {
	for _, c := range r.calls {
		c.needs = slices.DeleteFunc(c.needs, func(needed *call) bool { return !slices.Contains(r.calls, needed) })
		if c.isLogin {
			r.addRegistration(c)
		}
	}
	calls := withNeeds(r.chooseWrites(port))
	setup := withNeeds(lists.Keep(calls, func(c *call) bool { return c.goesBeside(port) }))
	recording := har.Recording{Port: port}
	for _, c := range calls {
		if slices.Contains(setup, c) {
			recording.Setup = append(recording.Setup, c.setupStep(port))
		} else {
			recording.Requests = append(recording.Requests, c.request)
		}
	}
	recording.Notes = r.notes
	return recording
}

func (c *call) goesBeside(port int) bool { return c.port() != 0 && c.port() != port }

// chooseWrites returns those that can be routes.
func (r *reader) chooseWrites(port int) (writes []*call) {
	for _, c := range r.calls {
		switch {
		case !c.isWrite():
		case endsLogin.MatchString(c.path()):
			r.leaveOut(c, "it would end the login")
		case c.goesBeside(port):
			r.note("The request in line %d goes to another port than most writes, so it is left out unless another needs it. --setup can send it.", c.line)
		default:
			writes = append(writes, c)
		}
	}
	return writes
}

// addRegistration lets a login need the call that creates its account.
func (r *reader) addRegistration(login *call) {
	names := slices.DeleteFunc(request.Values(login.request), func(v request.Value) bool { return v.IsInPath || v.IsInHeader || !accountName.MatchString(v.Name) })
	for _, c := range r.calls {
		if c.collection() == "" || slices.Contains(c.needs, login) {
			continue
		}
		if slices.ContainsFunc(names, func(v request.Value) bool { return strings.Contains(c.request.Body, v.Text) }) && request.SendsPassword(c.request) {
			login.needs = append(login.needs, c)
			return
		}
	}
}

// withNeeds returns the calls, each after those that it needs. No call comes twice.
func withNeeds(calls []*call) (sorted []*call) {
	isVisited := map[*call]bool{}
	var visit func(c *call)
	visit = func(c *call) {
		if isVisited[c] {
			return
		}
		isVisited[c] = true
		for _, needed := range c.needs {
			visit(needed)
		}
		sorted = append(sorted, c)
	}
	for _, c := range calls {
		visit(c)
	}
	return sorted
}

func (c *call) setupStep(port int) manifest.SetupStep {
	step := manifest.SetupStep{Request: c.request}
	if c.goesBeside(port) {
		step.Port = c.port()
	}
	return step
}
