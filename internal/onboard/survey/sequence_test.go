package survey

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
)

// surveyPaths returns the plan for a service at which each accepted request adds a row and has an event.
func surveyPaths(t *testing.T, paths string, accepts func(manifest.Request) bool) Plan {
	document, err := openapi.Parse([]byte("openapi: 3.0.0\npaths:\n" + paths))
	if err != nil {
		t.Fatal(err)
	}
	return Run(Service{Document: document, Send: func(r manifest.Request) Reply {
		if !accepts(r) {
			return Reply{Refusal: "refused it"}
		}
		return Reply{Message: manifest.Message{Body: []byte(`{"id":5}`)}, HasRows: true, HasEvent: r.HTTP != "POST /products"}
	}})
}

func TestTheLikelyRoutesComeFirstAndTheTimeIsBounded(t *testing.T) {
	var others strings.Builder
	for n := range 1000 {
		fmt.Fprintf(&others, "  /area%d: {post: {}}\n", n)
	}
	for _, c := range []struct {
		path         string
		answerTime   time.Duration
		requestCount int
	}{{"/shop/bookings", time.Second, 2}, {"/shop/widgets", time.Millisecond, 2}, {"/shop/widgets", time.Second, 0}} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			p := surveyPaths(t, fmt.Sprintf("%s  %s: {post: {}}\n  %[2]s/{id}/pay: {post: {}}\n", &others, c.path), func(r manifest.Request) bool {
				time.Sleep(c.answerTime)
				return strings.Contains(r.HTTP, c.path)
			})
			if len(p.Requests) != c.requestCount || time.Since(begin) > MaxTime {
				t.Errorf("%+v: got %q after %v", c, namesOf(p.Requests...), time.Since(begin))
			}
			if strings.Contains(p.LeftOut[0], "did not try") != (c.answerTime == time.Second) || len(p.LeftOut) > batchSize+2 {
				t.Errorf("%+v: %d sentences begin with %q", c, len(p.LeftOut), p.LeftOut[0])
			}
		})
	}
}

func TestAnExampleIsChangedOnlyIfItIsRefusedOrNamesTheOrder(t *testing.T) {
	const example = `{"lines":[{"product_id":8},{"product_id":9}]}`
	const paths = `  /products: {post: {}}
  /orders: {post: {requestBody: {content: {application/json: {example: ` + example + `}}}}}
  /payments: {post: {requestBody: {content: {application/json: {example: {order_id: 1}}}}}}`
	for refused, want := range map[string]string{"nothing": example, example: `{"lines":[{"product_id":{{.Saved.products_id}}}]}`} {
		p := surveyPaths(t, paths, func(r manifest.Request) bool { return r.Body != refused })
		if len(p.Requests) != 3 || p.Requests[1].Body != want || p.Requests[2].Body != `{"order_id":{{.Saved.orders_id}}}` {
			t.Errorf("with %s refused, got %+v", refused, p.Requests)
		}
	}
}

func TestAnExampleTakesItsIDFromTheCallThatHasMadeIt(t *testing.T) {
	for id, want := range map[string]string{"5": `{"product_id":{{.Saved.products_id}}}`, "6": `{"product_id":6}`} {
		paths := "  /products: {post: {}}\n  /orders: {post: {requestBody: {content: {application/json: {example: {product_id: " + id + "}}}}}}"
		if got := surveyPaths(t, paths, func(manifest.Request) bool { return true }).Requests[1].Body; got != want {
			t.Errorf("with the id %s, the body is %q, want %q", id, got, want)
		}
	}
}
