package route

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func requestWith(line, body string, headers ...string) manifest.Request {
	r := manifest.Request{HTTP: line, Body: body, Headers: map[string]string{}}
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		r.Headers[name] = value
	}
	return r
}

func TestKeyOfGoesByNamesAndSignatures(t *testing.T) {
	const event = `{"data":{"id":"pi_1"},"id":"evt_1","type":"paid"}`
	sure, guessed := history.SureKey, history.GuessedKey
	for _, c := range []struct {
		request manifest.Request
		want    Key
	}{
		{requestWith("POST /orders", `{"id":"a"}`, "Idempotency-Key: k1"), Key{sure, "header:Idempotency-Key", "k1"}},
		{requestWith("POST /orders", `{"id":"a"}`, "X-Request-Id: k1"), Key{}},
		{requestWith("POST /orders", `{"payment":{"idempotencyKey":"k1"}}`), Key{sure, "body:$.payment.idempotencyKey", "k1"}},
		{requestWith("POST /orders", `{"request_id":"k1"}`), Key{guessed, "body:$.request_id", "k1"}},
		{requestWith("POST /tickets", `{"event_id":"concert","type":"seat"}`), Key{}},
		{requestWith("POST /billing", event, "Stripe-Signature: t=1"), Key{sure, "body:$.id", "evt_1"}},
		{requestWith("POST /billing", event), Key{}},
		{requestWith("POST /billing", event, "X-Content-Hash: x"), Key{}},
		{requestWith("POST /billing", event, "Verif-Hash: x"), Key{sure, "body:$.id", "evt_1"}},
		{requestWith("POST /wallet", `{"id":"ann","action":"debit"}`, "X-Signature: x"), Key{guessed, "body:$.id", "ann"}},
		{requestWith("POST /hooks", `{"id":"ann","action":"debit"}`, "X-Signature: x"), Key{sure, "body:$.id", "ann"}},
		{requestWith("POST /webhooks/stripe", event), Key{guessed, "body:$.id", "evt_1"}},
		{requestWith("POST /github", `{}`, "X-Hub-Signature-256: x", "X-Github-Delivery: d1"), Key{sure, "header:X-Github-Delivery", "d1"}},
		{requestWith("POST /webhook", `{"event":"charge.success","data":{"reference":"r1"}}`, "X-Paystack-Signature: x"), Key{guessed, "body:$.data.reference", "r1"}},
		{requestWith("POST /paypal/ipn", "mc_gross=5&txn_id=T%201"), Key{guessed, "body:$.txn_id", "T 1"}},
		{requestWith("POST /webhooks", `{"url":"http://localhost/hook"}`), Key{}},
		{requestWith("PUT /webhooks/7", `{"id":7}`), Key{}},
	} {
		if got := KeyOf(c.request); got != c.want {
			t.Errorf("the key of %+v is %#v, want %#v", c.request, got, c.want)
		}
	}
}

func TestAFreshRequestHasANewKeyInItsHeader(t *testing.T) {
	for name, want := range map[string]string{"X-GitHub-Delivery": "{{.Order}}d1", "Idempotency-Key": "{{.Order}}d1", "X-Tenant": "d1"} {
		l := shopLesson(1)
		r := mustLearn(t, l)
		r.Request = requestWith("POST /github", `{}`, name+": d1")
		if got := r.FreshRequests(l)[0].Headers[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestAFreshRequestRenewsBothOfTwoKeys(t *testing.T) {
	l := shopLesson(1)
	r := mustLearn(t, l)
	r.Request.Headers = map[string]string{"Idempotency-Key": "a1", "X-Idempotency-Key": "b1"}
	if got := r.FreshRequests(l)[0].Headers; got["Idempotency-Key"] != "{{.Order}}a1" || got["X-Idempotency-Key"] != "{{.Order}}b1" {
		t.Errorf("the headers are %v", got)
	}
}

func TestTheManifestCorrectsAKey(t *testing.T) {
	request := requestWith("POST /webhooks/bank", `{"id":"evt_1","type":"paid","payment":"p1"}`)
	for stated, want := range map[string]history.KeyKind{"": history.GuessedKey, "body:$.payment": history.SureKey, manifest.NoKey: ""} {
		l := shopLesson(1)
		r := mustLearn(t, l)
		if err := r.LearnResend(l, request, manifest.Route{Key: stated}); err != nil || r.KeyKind() != want {
			t.Errorf("with key: %s, the kind is %q and the error %v, want %q", stated, r.KeyKind(), err, want)
		}
	}
	if err := mustLearn(t, shopLesson(1)).LearnResend(shopLesson(1), request, manifest.Route{Key: "header:Key"}); err == nil {
		t.Error("a key that the request lacks is accepted")
	}
}

func TestOnlyAWaivedEffectIsNotCounted(t *testing.T) {
	request, twice := requestWith("POST /orders", "", "Idempotency-Key: k1"), shopLesson(2).Commits
	for want, waived := range map[string][]string{"insert orders, insert invoices": nil, "insert orders": {"insert invoices"}} {
		l := shopLesson(1)
		r := mustLearn(t, l)
		if err := r.LearnResend(l, request, manifest.Route{Once: []string{"insert orders"}, Waives: waived}); err != nil {
			t.Fatal(err)
		}
		if found, _ := r.CountCopies(twice, nil); strings.Join(found.Repeated, ", ") != want {
			t.Errorf("with waives: %q, two orders repeat %q, want %s", waived, found.Repeated, want)
		}
	}
}

func TestAListedEffectMustExist(t *testing.T) {
	request := requestWith("POST /orders", "", "Idempotency-Key: k1")
	for line, wantsError := range map[string]bool{"insert ordres": true, "insert orders": false, "insert outbox": false} {
		r := mustLearn(t, shopLesson(1))
		err := r.LearnResend(shopLesson(1), request, manifest.Route{Once: []string{line}})
		if (err != nil) != wantsError || err == nil && !slices.Contains(r.Resend.Lines(), line) {
			t.Errorf("once: [%s] gives %q and the error %v", line, r.Resend.Lines(), err)
		}
	}
}

func TestASecondCopyThatIsIgnoredShowsAKey(t *testing.T) {
	for want, again := range map[history.KeyKind]Activity{history.ObservedKey: {}, "": shopLesson(1).Activity} {
		l := shopLesson(1)
		l.Again = &again
		r := mustLearn(t, l)
		if err := r.LearnResend(l, requestWith("POST /orders", ""), manifest.Route{}); err != nil || r.KeyKind() != want {
			t.Errorf("the kind is %q and the error %v, want %q", r.KeyKind(), err, want)
		}
	}
}

func TestAUniqueIndexNeedsNoRace(t *testing.T) {
	for want, body := range map[history.KeyKind]string{history.ObservedKey: `{"ref":"other"}`, "": `{"ref":"order-a"}`} {
		l := shopLesson(1)
		l.Again, l.Commits[0].Changes[0] = &Activity{}, rowOf(outboxrow.Insert, "orders", "1001", "ref", "order-a")
		r := mustLearn(t, l)
		if err := r.LearnResend(l, requestWith("POST /orders", body), manifest.Route{}); err != nil || r.KeyKind() != want {
			t.Errorf("for %s, the kind is %q and the error %v, want %q", body, r.KeyKind(), err, want)
		}
	}
}

func TestARequestIsNotFinishedWithoutItsMail(t *testing.T) {
	mail := Message{Message: manifest.Message{Topic: "ann@example.com", Body: []byte("1001")}, Destination: Destination{Kind: brokers.SMTP}, Program: faults.App, At: 2}
	seen := Activity{Commits: []Commit{commitOf(1, faults.App, rowOf(outboxrow.Insert, "payments", "1001"))}, Sent: []Message{mail}}
	l := withBackground(Lesson{Activity: seen, Calls: []Call{{Token: "o1", AnsweredAt: 3}}})
	r := mustLearn(t, l)
	if err := r.LearnResend(l, requestWith("POST /payments", "", "Idempotency-Key: key-1"), manifest.Route{}); err != nil {
		t.Fatal(err)
	}
	for want, calls := range map[bool][]footprint.Call{false: nil, true: {CallOf(mail)}} {
		if found, isFinished := r.CountCopies(l.Commits, calls); isFinished != want || len(found.Missing) > 0 {
			t.Errorf("after %d mails, finished is %v and %q is missing, want %v and nothing", len(calls), isFinished, found.Missing, want)
		}
	}
}

func FuzzKeyOf(f *testing.F) {
	f.Add("POST /webhooks/a?txn_id=1", `{"id":"evt_1","type":"paid"}`, "Stripe-Signature: x")
	f.Add("POST /a", "idempotency_key=%zz&=", ": ")
	f.Fuzz(func(t *testing.T, line, body, header string) {
		r := requestWith(line, body, header)
		if key := KeyOf(r); key.Kind != "" {
			if _, err := statedKeyOf(r, key.Rule); err != nil {
				t.Errorf("init would write the key %s, which a run refuses: %v", key.Rule, err)
			}
		}
	})
}

func TestABusinessRowWithTheKeyIsStillJudged(t *testing.T) {
	payment := func(kind, status string) outboxrow.Change {
		return rowOf(kind, "payments", "1001", "ref", "key-1", "status", status)
	}
	created := commitOf(1, faults.App, payment(outboxrow.Insert, "created"))
	sent := commitOf(2, faults.App, payment(outboxrow.Update, "sent"), rowOf(outboxrow.Insert, "outbox", "2001"))
	l := withBackground(Lesson{Activity: Activity{Commits: []Commit{created, sent}}, Calls: []Call{{Token: "o1", AnsweredAt: 3}}})
	r := mustLearn(t, l)
	if err := r.LearnResend(l, requestWith("POST /payments", "", "Idempotency-Key: key-1"), manifest.Route{}); err != nil || r.Resend == nil {
		t.Fatalf("the route is not sent again, with the error %v", err)
	}
	for want, commits := range map[string][]Commit{"set payments.status": {created}, "": {created, sent}} {
		if found, _ := r.CountCopies(commits, nil); strings.Join(found.Missing, ", ") != want {
			t.Errorf("after %d commits, %q is missing, want %q", len(commits), found.Missing, want)
		}
	}
}

func TestAnAuditRowCountsUnlessEachCopyGetsOne(t *testing.T) {
	audit, plan := rowOf(outboxrow.Insert, "audit_log", "3001"), rowOf(outboxrow.Update, "plans", "1001", "status", "active")
	second := rowOf(outboxrow.Insert, "audit_log", "3002")
	for want, again := range map[string]Commit{"insert audit_log": commitOf(5, faults.App, plan, second), "": commitOf(5, faults.App, second)} {
		l := withBackground(Lesson{Activity: Activity{Commits: []Commit{commitOf(1, faults.App, plan, audit)}}, Calls: []Call{{Token: "o1", AnsweredAt: 3}}})
		l.EarlierRows, l.Again = []outboxrow.Change{rowOf(outboxrow.Insert, "plans", "1001", "status", "new")}, &Activity{Commits: []Commit{again}}
		r := mustLearn(t, l)
		if err := r.LearnResend(l, requestWith("POST /plans", "", "Idempotency-Key: key-1"), manifest.Route{}); err != nil {
			t.Fatal(err)
		}
		found, _ := r.CountCopies(append(l.Commits, again), nil)
		if strings.Join(found.Repeated, ", ") != want || !slices.Equal(found.Doubtful, found.Repeated) {
			t.Errorf("the second copy gives %+v, want a doubt about %q", found, want)
		}
	}
}
