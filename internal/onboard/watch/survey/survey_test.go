package survey

import (
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const shopDocument = `openapi: 3.0.0
servers: [{url: 'https://shop.example/api'}]
paths:
  /auth/register: {post: {requestBody: {content: {application/json: {schema: {properties: {email: {}, password: {}}}}}}}}
  /auth/token: {post: {requestBody: {content: {application/x-www-form-urlencoded: {schema: {properties: {username: {}, password: {}}}}}}}}
  /auth/logout: {post: {}}
  /imports: {post: {}}
  /orders: {post: {requestBody: {content: {application/json: {example: {productId: 99, from_depot_id: a, to_depot_id: b}}}}}}
  /orders/{id}/cancel: {post: {}}
  /orders/{id}/pay: {post: {}}
  /products: {post: {}}
  /depots: {get: {}}
`

// askShop accepts an order only with the ids that its other routes have given out.
func askShop(t *testing.T, r manifest.Request) Reply {
	var sent strings.Builder
	if err := template.Must(template.New("").Parse(r.HTTP+" "+r.Body+" "+r.Headers["Authorization"])).Execute(&sent, nil); err != nil {
		t.Fatal(err)
	}
	answer := func(body string, hasEvent bool, tables ...string) Reply {
		return Reply{Message: manifest.Message{Body: []byte(body)}, HasEvent: hasEvent, AddedTo: tables, Changed: tables}
	}
	reply, isAccepted := map[string]Reply{
		`POST /api/auth/register {"email":"` + userMail + `","password":"` + password + `"} `: answer(`{"id":1}`, true, "users"),
		"POST /api/auth/token password=" + password + "&username=" + userMail + " ":           answer(`{"refresh_token":"r","access_token":"t"}`, false),
		"POST /api/products  Bearer t": answer(`{"data":{"id":7,"brand":{"id":8}}}`, false, "products"),
		"GET /api/depots  Bearer t":    answer(`[{"id":"x"},{"id":"y"}]`, false),
		"POST /api/imports  Bearer t":  answer("", false, "orders"),
		`POST /api/orders {"from_depot_id":"x","productId":7,"to_depot_id":"y"} Bearer t`: answer(`{"orderId":5}`, true, "orders"),
		"POST /api/orders/5/pay  Bearer t":                                                answer("", true),
	}[sent.String()]
	if !isAccepted {
		reply.Refusal = "refused it"
	}
	return reply
}

func surveyShop(t *testing.T, text string) Plan {
	document, err := openapi.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return Run(Service{Document: document, Send: func(r manifest.Request) Reply { return askShop(t, r) }})
}

func namesOf(requests []manifest.Request) (names string) {
	for _, r := range requests {
		names += strings.Replace(r.HTTP, "/api", "", 1) + "; "
	}
	return names
}

func TestIdsAndTheTokenFlowIntoLaterRequests(t *testing.T) {
	p := surveyShop(t, shopDocument)
	for got, want := range map[string]string{
		namesOf(p.Setup):                      "POST /auth/register; POST /auth/token; GET /depots; POST /products; GET /depots; ",
		namesOf(slices.Concat(p.Requests...)): "POST /orders; POST /orders/{{.Saved.orders_id}}/pay; POST /orders/{{.Saved.orders_id}}/cancel; ",
		strings.Join(p.LeftOut, " "):          "POST /auth/logout: it was not tried, because it could end the login. POST /imports: it had no event.",
		strings.Join(p.Warnings, " "):         "POST /imports changes orders as POST /orders does, and has no event.",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWithoutALoginTheOrderIsTheRequestToCorrect(t *testing.T) {
	p := surveyShop(t, strings.Replace(shopDocument, "/auth/register", "/auth/invite", 1))
	if len(p.Requests) > 0 || namesOf(p.Refused) != "POST /orders; " {
		t.Errorf("got %+v", p)
	}
}
