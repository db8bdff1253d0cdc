package supply

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func initIn(t *testing.T, files map[string]string) *Supplier {
	t.Helper()
	return New(servicetest.In(t, files))
}

func preparedInit(t *testing.T, isolates bool, files map[string]string) *Supplier {
	t.Helper()
	return New(servicetest.Prepared(t, isolates, files))
}

func adapted(t *testing.T, in *Supplier, f *watch.Findings) (why string) {
	t.Helper()
	why, err := in.Revise(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	in.svc.Finish()
	return why
}

const exampleSettings = "DATABASE_URL=postgresql://shop:hunter2@db:5432/shop\nNATS_URL=nats://localhost:4222\nAPP_JWT_SECRET=hunter2\nPAYMENTS_ENABLED=true\n"

func TestAFailedStartGetsOnlyTheVariablesThatItMayNeed(t *testing.T) {
	for _, isolates := range []bool{true, false} {
		in := preparedInit(t, isolates, map[string]string{".env.example": exampleSettings})
		failed := &watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.App, Evidence: []string{"jwt_secret: field required"}}}
		adapted(t, in, failed)
		env, text := in.svc.Draft.Manifest.App.Env, string(in.svc.Draft.Render("outbox.yaml"))
		if !strings.HasPrefix(env["DATABASE_URL"], "postgresql://") || (env["APP_JWT_SECRET"] != "") != isolates || strings.Contains(text, "hunter2") || strings.Contains(text, "PAYMENTS") {
			t.Errorf("with isolation %v, the manifest is\n%s", isolates, text)
		}
		if adapted(t, in, failed); (loaded(t, in).App.Env["PAYMENTS_ENABLED"] != "") != isolates {
			t.Errorf("with isolation %v, a second failure leads to %v", isolates, in.svc.Draft.Manifest.App.Env)
		}
		if why := adapted(t, in, failed); why != "" {
			t.Errorf("the same failure leads to another start: %s", why)
		}
	}
}

func TestAnEmptyAddressIsFilledOnlyIfNoOtherLeadsToItsServer(t *testing.T) {
	for other, want := range map[string]bool{"NATS_URL=nats://localhost:4222": false, "DATABASE_URL=postgres://db/shop": true} {
		in := preparedInit(t, true, map[string]string{".env": "JOBS_NATS_URL=\n" + other})
		adapted(t, in, &watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.App, Evidence: []string{"an import has failed, with JOBS_NATS_URL="}}})
		if got := loaded(t, in).App.Env["JOBS_NATS_URL"]; (got != "") != want {
			t.Errorf("beside %s, the empty variable has become %q", other, got)
		}
	}
}

func TestWithoutIsolationAServiceMustNotReachItsOwnServers(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		risks int
	}{
		"both addresses are variables": {map[string]string{".env.example": exampleSettings + "PAY_URL=https://pay.example\n"}, 0},
		"no variables":                 {nil, 2},
		"a loaded outside address":     {map[string]string{".env": exampleSettings + "PAY_URL=https://pay.example\n"}, 1},
	} {
		in := preparedInit(t, false, c.files)
		if risks := in.svc.RisksWithoutIsolation(); len(risks) != c.risks || !slices.Contains(in.svc.Draft.Manifest.App.Start, ":{{.Port}}") {
			t.Errorf("%s: the risks are %q, want %d; the command is %q", name, risks, c.risks, in.svc.Draft.Manifest.App.Start)
		}
		if risks := preparedInit(t, true, c.files).svc.RisksWithoutIsolation(); len(risks) > 0 {
			t.Errorf("%s: an isolated service has the risks %q", name, risks)
		}
	}
}

func TestTheBrokerFollowsTheProtocolThatTheServiceSpeaks(t *testing.T) {
	kafka := isolate.Attempt{Host: "localhost", Port: 29092, Protocol: "kafka"}
	nats := isolate.Attempt{Host: "localhost", Port: 4222, Protocol: "nats", LedTo: isolate.LedToBroker}
	for want, attempts := range map[string][]isolate.Attempt{"kafka": {kafka}, "": {nats, kafka}} {
		in := preparedInit(t, true, nil)
		adapted(t, in, &watch.Findings{Attempts: attempts})
		if in.svc.Draft.Manifest.Broker.Kind != want {
			t.Errorf("after %v the broker is %q, want %q", attempts, in.svc.Draft.Manifest.Broker.Kind, want)
		}
	}
}

func TestASemicolonInQuotesEndsNoStatementOfAnOrder(t *testing.T) {
	in, want := preparedInit(t, true, nil), []string{`INSERT INTO a VALUES ('{{.Order}};', E'\';')`, "SELECT $x$;$x$"}
	if err := in.svc.Set(service.Order, "sql "+strings.Join(want, "; ")+";"); err != nil || !slices.Equal(in.svc.Draft.Manifest.App.SQL, want) {
		t.Errorf("the statements are %q (%v), want %q", in.svc.Draft.Manifest.App.SQL, err, want)
	}
}

func TestAJVMGetsTheQuickCompilerUnlessTheUserHasChosen(t *testing.T) {
	for _, name := range []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"} {
		t.Setenv(name, "") // this restores the variable after the test
		if err := os.Unsetenv(name); err != nil {
			t.Fatal(err)
		}
	}
	optionsOf := func(command string) string {
		in := preparedInit(t, true, nil)
		if err := in.svc.Set(service.Start, command); err != nil {
			t.Fatal(err)
		}
		in.svc.Finish()
		return in.svc.Draft.Manifest.App.Env["JAVA_TOOL_OPTIONS"]
	}
	for command, want := range map[string]string{
		"/opt/jdk/bin/java -jar a.jar": "-XX:TieredStopAtLevel=1", "./service": "",
		"java -XX:TieredStopAtLevel=4 -jar a.jar": "", "JAVA_TOOL_OPTIONS=-Xmx1g java -jar a.jar": "-Xmx1g",
	} {
		if got := optionsOf(command); got != want {
			t.Errorf("%s gets the options %q, want %q", command, got, want)
		}
	}
	if t.Setenv("JAVA_TOOL_OPTIONS", "-Xmx1g"); optionsOf("java -jar a.jar") != "" {
		t.Error("the inherited options are replaced")
	}
}

func TestOnlyAJVMGetsMoreTimeToStart(t *testing.T) {
	for command, want := range map[string]bool{"java -jar a.jar": true, "./service": false} {
		in := preparedInit(t, true, nil)
		if err := in.svc.Set(service.Start, command); err != nil {
			t.Fatal(err)
		}
		in.svc.Prepare(true)
		if text := string(in.svc.Draft.Render("outbox.yaml")); strings.Contains(text, "ready-within: 120\n") != want {
			t.Errorf("%s gets the manifest\n%s", command, text)
		}
	}
}
