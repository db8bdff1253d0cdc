package survey

import (
	"strings"
	"testing"
	"text/template"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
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
		return Reply{Message: manifest.Message{Body: []byte(body)}, HasEvent: hasEvent, HasRows: len(tables) > 0}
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

func namesOfSteps(steps []manifest.SetupStep) (names string) {
	for _, step := range steps {
		names += step.SQL + namesOf(step.Request)
	}
	return names
}

func namesOf(requests ...manifest.Request) (names string) {
	for _, r := range requests {
		names += strings.Replace(r.HTTP, "/api", "", 1) + "; "
	}
	return names
}

func TestIdsAndTheTokenFlowIntoLaterRequests(t *testing.T) {
	p := surveyShop(t, shopDocument)
	for got, want := range map[string]string{
		namesOf(p.Requests...): "POST /auth/register; POST /auth/token; POST /imports; GET /depots; POST /products; GET /depots; " +
			"POST /orders; POST /orders/{{.Saved.orders_id}}/pay; POST /orders/{{.Saved.orders_id}}/cancel; ",
		strings.Join(p.LeftOut, " "): "POST /auth/logout: it was not tried, because it could end the login.",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWithoutALoginTheOrderIsTheRequestToCorrect(t *testing.T) {
	p := surveyShop(t, strings.Replace(shopDocument, "/auth/register", "/auth/invite", 1))
	if len(p.Requests) > 0 || namesOfSteps(p.Refused) != "POST /orders; " {
		t.Errorf("got %+v", p)
	}
}

func TestTheAccountIsPromotedOnlyIfAnOrderNeedsThat(t *testing.T) {
	document, err := openapi.Parse([]byte(shopDocument))
	if err != nil {
		t.Fatal(err)
	}
	for guarded, want := range map[string]string{
		"POST /api/products": "POST /auth/register; PROMOTE; ",
		"POST /api/imports":  "",
	} {
		isAdmin := false
		p := Run(Service{Document: document, Promote: func(...string) string { isAdmin = true; return "PROMOTE" }, Send: func(r manifest.Request) Reply {
			if r.HTTP == guarded && !isAdmin {
				return Reply{Status: 403, Refusal: "forbade it"}
			}
			return askShop(t, r)
		}})
		if got := namesOfSteps(p.Setup); got != want || !strings.Contains(namesOf(p.Requests...), "/pay") {
			t.Errorf("with %s guarded, the setup is %q and the requests are %q", guarded, got, namesOf(p.Requests...))
		}
	}
}

func TestTheTokenGetsThePrefixOfTheScheme(t *testing.T) {
	for description, want := range map[string]string{`It needs the prefix "Token"`: "Token ", "A JWT": "Bearer "} {
		document, err := openapi.Parse([]byte(shopDocument + "components: {securitySchemes: {a: {type: apiKey, in: header, name: Authorization, description: '" + description + "'}}}"))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		Run(Service{Document: document, Send: func(r manifest.Request) Reply { got = r.Headers["Authorization"]; return askShop(t, r) }})
		if !strings.HasPrefix(got, want) {
			t.Errorf("the header is %q, want %q", got, want)
		}
	}
}
