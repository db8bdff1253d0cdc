package target

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestARefusalComesWithItsFix(t *testing.T) {
	withLogin := plain
	withLogin.Headers = map[string]string{"authorization": "Bearer old"}
	for _, c := range []struct {
		request targets.Request
		status  int
		want    string
	}{
		{plain, 302, "with HTTP 302, a redirect to /login?key=***; outboxtest follows no redirect"},
		{plain, 401, "the app wants a login first: add the request that logs in to setup, or to place with once: customer"},
		{targets.Request{HTTP: "POST /login", Body: `{"password":"x"}`}, 401, "create its user in an earlier step"},
		{withLogin, 403, "the app does not accept the login in the header authorization"},
		{plain, 404, "the app has no such path"},
		{plain, 405, "this path takes only PUT"},
		{plain, 409, "the app may want a new value"},
		{plain, 400, "the app refuses what the request sends"},
		{plain, 500, "read the app's own error"},
	} {
		s := &shop{answer: func(w http.ResponseWriter, _ *http.Request, _ string) {
			w.Header().Set("Location", "/login?key=s3cret")
			w.Header().Set("Allow", "PUT")
			w.WriteHeader(c.status)
		}}
		a := driverFor(t, s, targets.App{Place: []targets.Request{c.request}}).must(t, history.OpPlace, "o1")
		if a.TargetError == nil || !strings.Contains(a.TargetError.Error(), c.want) || a.Response.Status != c.status {
			t.Errorf("HTTP %d: got %v with status %d, want %q", c.status, a.TargetError, a.Response.Status, c.want)
		}
	}
}

func TestTheAnswerNamesTheOrder(t *testing.T) {
	app := targets.App{Place: []targets.Request{{HTTP: "POST /orders", ID: "body:$.id"}}}
	if a := driverFor(t, &shop{answer: status(201, `{"id":17}`)}, app).must(t, history.OpPlace, "o1"); a.Outcome != properties.OK || a.OrderID != "17" {
		t.Errorf("got %+v", a)
	}
	a := driverFor(t, &shop{answer: status(201, `{"key":17}`)}, app).must(t, history.OpPlace, "o1")
	if a.Outcome != properties.Unknown || a.TargetError == nil || !strings.Contains(a.Reason, "no id: looked for body:$.id") {
		t.Errorf("an answer without the id gives %+v", a)
	}
}

func TestValuesOfTheSetupReachOtherRequests(t *testing.T) {
	s := &shop{answer: status(200, `{"key":"k1"}`)}
	d := driverFor(t, s, targets.App{Place: []targets.Request{plain}})
	g := &Group{requests: d.requests}
	if a := g.SendSetupRequest(t.Context(), d.instance, targets.Request{HTTP: "POST /tenants", Save: map[string]string{"key": "body:$.key"}}); a.TargetError != nil {
		t.Fatal(a.TargetError)
	}
	if err := g.UsePlace([]targets.Request{{HTTP: "POST /{{.Saved.key}}/{{.Order}}"}}); err != nil {
		t.Fatal(err)
	}
	if d.must(t, history.OpPlace, "o1"); strings.Join(s.asked, ", ") != "POST /tenants, POST /k1/o1" {
		t.Errorf("it was asked %q", s.asked)
	}
}

func TestASetupStepAndItsRepeatedLoginGoToItsRole(t *testing.T) {
	app, consumer := &shop{answer: status(401, "")}, &shop{answer: status(200, `{"key":"k1"}`)}
	d := driverFor(t, app, targets.App{Place: []targets.Request{{HTTP: "POST /orders", Headers: map[string]string{"Authorization": "{{.Saved.key}}"}}}})
	g, other := &Group{requests: d.requests}, driverFor(t, consumer, targets.App{}).instance
	other.ID.Role = targets.RoleConsumer
	g.Add(d.instance)
	g.Add(other)
	d.requests.setupSteps = []targets.SetupStep{{Role: targets.RoleConsumer, Request: targets.Request{HTTP: "POST /login", Save: map[string]string{"key": "body:$.key"}}}}
	if err := g.RunSetup(t.Context(), d.requests.setupSteps, nil); err != nil {
		t.Fatal(err)
	}
	d.must(t, history.OpPlace, "o1")
	if strings.Join(consumer.asked, ", ") != "POST /login, POST /login" || strings.Join(app.asked, ", ") != "POST /orders k1, POST /orders k1" {
		t.Errorf("the consumer was asked %q, and the app %q", consumer.asked, app.asked)
	}
}

func TestCommandOutcomes(t *testing.T) {
	for name, c := range map[string]struct {
		script      string
		isAppKilled bool
		want        properties.Outcome
		reason, id  string
	}{
		"it succeeds":                 {script: `read line; echo "$line-$1"; echo noise >&2`, want: properties.OK, id: "c1-o1"},
		"it succeeds as the app dies": {script: `echo 7`, isAppKilled: true, want: properties.OK, id: "7"},
		"it fails":                    {script: `echo out; echo trace >&2; echo no s3cret >&2; exit 3`, want: properties.Failed, reason: "exit status 3: no ***"},
		"it fails as the app dies":    {script: `exit 3`, isAppKilled: true, want: properties.Unknown, reason: "the app's process died, and the command exited with status 3"},
		"a signal ends it":            {script: `kill -9 $$`, want: properties.Unknown, reason: "was ended by the signal"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := targets.Request{Run: []string{"sh", "-c", c.script, "sh", "{{.Order}}"}, Body: "{{.Customer}}\n", ID: "body"}
			d := driverFor(t, &shop{}, targets.App{Place: []targets.Request{r}})
			d.instance.process, d.instance.isExitExpected = livingProcess{}, c.isAppKilled
			if a := d.must(t, history.OpPlace, "o1"); a.Outcome != c.want || !strings.Contains(a.Reason, c.reason) || a.OrderID != c.id {
				t.Errorf("got %+v", a)
			}
		})
	}
}

// livingProcess stands for an app that is running.
type livingProcess struct{ Process }

func (livingProcess) State() proc.State { return proc.State{} }

func (livingProcess) Tail() string { return "" }

func TestAMissingProgramSendsNothing(t *testing.T) {
	a := driverFor(t, &shop{}, targets.App{Place: []targets.Request{{Run: []string{"no-such-client"}}}}).must(t, history.OpPlace, "o1")
	if a.Outcome != properties.Failed || !strings.Contains(a.Reason, "no-such-client is not on the PATH") {
		t.Errorf("got %+v", a)
	}
}

func TestAForwardedPortLeadsToTheApp(t *testing.T) {
	d := driverFor(t, &shop{answer: status(200, "here")}, targets.App{Place: []targets.Request{plain}})
	port, stop, err := forwardLoopbackPort(d.instance.dial)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := (&net.Dialer{}).DialContext(context.Background(), "tcp", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	defer stop() // it must return although the connection is still open
	_, _ = io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n")
	if text, err := io.ReadAll(conn); err != nil || !strings.HasSuffix(string(text), "here") {
		t.Errorf("got %q, %v", text, err)
	}
}
