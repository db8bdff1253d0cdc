package httpfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var (
	endsLogin   = lazyregexp.New(`(?i)/((log|sign)[_-]?out|refresh[_-]?token|(auth|token)/(refresh|revoke)|(change|reset)[_-]?password)$`)
	accountName = lazyregexp.New(`(?i)mail|user|login|name|phone`)
)

// arrange divides the calls into the setup and the writes. Which write creates the order, only the service can show.
func (r *reader) arrange(port int) har.Recording {
	for _, c := range r.calls {
		c.needs = slices.DeleteFunc(c.needs, func(needed *call) bool { return !slices.Contains(r.calls, needed) })
		if c.isLogin {
			r.addRegistration(c)
		}
	}
	calls := withNeeds(r.chooseWrites(port), func(*call) bool { return true })
	markSetup(calls, port)
	recording := har.Recording{Port: port}
	for _, c := range calls {
		if c.isSetup {
			recording.Setup = append(recording.Setup, r.setupStep(c, port))
		} else if c.isWrite() {
			recording.Writes = append(recording.Writes, c.withLeadingReads())
		}
	}
	recording.Notes = r.notes
	return recording
}

// markSetup marks the calls that a trial makes only once: the logins, the calls to other processes, all that these need,
// and the reads before the first other write.
func markSetup(calls []*call, port int) {
	once := slices.DeleteFunc(slices.Clone(calls), func(c *call) bool { return !c.isLogin && !c.goesBeside(port) })
	for _, c := range withNeeds(once, func(*call) bool { return true }) {
		c.isSetup = true
	}
	for _, c := range calls {
		if c.isWrite() && !c.isSetup {
			return
		}
		c.isSetup = true
	}
}

func (c *call) goesBeside(port int) bool { return c.port() != 0 && c.port() != port }

// chooseWrites returns the first write of each kind.
func (r *reader) chooseWrites(port int) (writes []*call) {
	lineByKind := map[string]int{}
	for _, c := range r.calls {
		switch kind := request.Kind(c.request); {
		case !c.isWrite():
		case endsLogin.MatchString(c.path()):
			r.leaveOut(c, "it would end the login")
		case c.goesBeside(port):
			r.note("The request in line %d goes to another port than most writes, so it is left out unless another needs it. --setup can send it.", c.line)
		case lineByKind[kind] != 0: // it still comes along if another call needs its answer
			r.note("The request in line %d does the same as that in line %d, so it is left out unless another needs it.", c.line, lineByKind[kind])
		default:
			writes, lineByKind[kind] = append(writes, c), c.line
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

// withNeeds returns the calls, each after those that it needs and that are wanted. No call comes twice.
func withNeeds(calls []*call, isWanted func(*call) bool) (sorted []*call) {
	isVisited := map[*call]bool{}
	var visit func(c *call)
	visit = func(c *call) {
		if isVisited[c] {
			return
		}
		isVisited[c] = true
		for _, needed := range c.needs {
			if isWanted(needed) {
				visit(needed)
			}
		}
		sorted = append(sorted, c)
	}
	for _, c := range calls {
		visit(c)
	}
	return sorted
}

func (c *call) withLeadingReads() (steps []manifest.Request) {
	for _, step := range withNeeds([]*call{c}, func(needed *call) bool { return !needed.isWrite() && !needed.isSetup }) {
		steps = append(steps, step.request)
	}
	return steps
}

// setupStep returns the call with fixed UUIDs, because no order exists during the setup.
func (r *reader) setupStep(c *call, port int) manifest.SetupStep {
	if request.SendsPassword(c.request) {
		r.note("The login becomes setup. Use an account that exists only for tests.")
	}
	fix := strings.NewReplacer("{{.UUID}}", fmt.Sprintf("%s%012d", samplePrefix, c.line), uuidPrefixTemplate, samplePrefix).Replace
	step := manifest.SetupStep{Request: c.request}
	step.HTTP, step.Body = fix(step.HTTP), fix(step.Body)
	for name, value := range step.Headers {
		step.Headers[name] = fix(value)
	}
	if c.goesBeside(port) {
		step.Port = c.port()
	}
	return step
}
