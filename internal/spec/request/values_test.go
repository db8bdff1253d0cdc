package request

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func mustParse(t *testing.T, text string) manifest.Request {
	t.Helper()
	parsed, err := Parse(text, Options{HasEarlierAnswers: true})
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Request
}

func TestALaterRequestRepeatsTheOrdersName(t *testing.T) {
	for _, c := range []struct{ first, later, want string }{
		{`POST /orders {"ref":"r1"}`, `POST /orders/r1/pay {"ref":"r1","note":"r12"}`, `POST /orders/{{.Order}}/pay {"ref":"{{.Order}}","note":"r12"}`},
		{`POST /orders {"id":1}`, `POST /orders/1/items {"quantity":1,"productId":1,"orderId":1}`, `POST /orders/{{.Number}}/items {"quantity":1,"productId":1,"orderId":{{.Number}}}`},
		{`POST /users {"email":"a@b.c"}`, `DELETE /users?email=a%40b.c`, `DELETE /users?email={{.Order}}@example.com`},
		{`PUT /orders/a7 {}`, `POST /graphql {"query":"mutation { pay(id: \"a7\") }"}`, `POST /graphql {"query":"mutation { pay(id: \"{{.Order}}\") }"}`},
		{`./shopctl order --ref r1`, `./shopctl pay r1`, `./shopctl pay {{.Order}}`},
	} {
		first := mustParse(t, c.first)
		got := WithRepeats(mustParse(t, c.later), first, Fields(first)[:1])
		if text := strings.Join(strings.Fields(Text(got)), " "); text != c.want {
			t.Errorf("after %s, got %s, want %s", c.first, text, c.want)
		}
	}
}

func TestEachOperationHasIdempotencyKeysOfItsOwn(t *testing.T) {
	var keys []string
	for _, key := range []string{"$(uuidgen)", "7c9e6679-7425-40de-944b-e07fc1f90ae7"} {
		for _, order := range []string{"o1", "o2"} {
			r := WithOwnKeys(mustParse(t, `curl -X POST localhost/pay -H "Idempotency-Key: `+key+`"`), len(key))
			call, err := manifest.NewCall(r, manifest.Addresses{Order: order})
			if got := call.Headers["Idempotency-Key"]; err != nil || len(got) != len(manifest.UUID(order)) || got == manifest.UUID(order) || slices.Contains(keys, got) {
				t.Errorf("the key %s became %q (%v), after %q", key, got, err, keys)
			}
			keys = append(keys, call.Headers["Idempotency-Key"])
		}
	}
}

func TestOperationsGetReadableNames(t *testing.T) {
	var taken []string
	for _, c := range []struct{ request, want string }{
		{`POST /api/v1/orders/$ID/pay`, "pay"},
		{`POST /admin/orders/$ID/pay`, "pay-2"},
		{`DELETE /api/v1/orders/$ID`, "delete"},
		{`PATCH /orders/$ID {"note":"x"}`, "update"},
		{`PATCH /orders/$ID {"status":"SHIPPED"}`, "set-shipped"},
		{`PUT /orders/$ID/address {}`, "set-address"},
		{`POST /orders/$ID/deliveries {}`, "add-delivery"},
		{`DELETE /orders/$ID/items/$ITEM_ID`, "remove-item"},
		{`POST /v1/orders/$ID:cancel`, "cancel"},
		{`PUT /rooms/$ID/state/m.room.topic`, "set-topic"},
		{`POST /orders/$ID/close.json`, "close"},
		{`POST /orders/place`, "place-2"},
		{`POST /orders/$ID/abort`, "change"},
		{`POST /graphql {"query":"mutation M($id: ID!) { r: refundOrder(id: $id) { id } }"}`, "refund-order"},
		{`grpcurl -d {} localhost:50051 shop.Orders/ShipOrder`, "ship-order"},
		{`python3 client.py archive $ID`, "archive"},
		{`POST /` + strings.Repeat("long", 20), strings.Repeat("long", 9)},
	} {
		got := OperationName(mustParse(t, c.request), taken)
		if taken = append(taken, got); got != c.want || !manifest.IsOperationName(got) {
			t.Errorf("%s is called %s, want %s", c.request, got, c.want)
		}
	}
}

func TestValuesLeaveTemplatesAlone(t *testing.T) {
	var got []string
	for _, v := range Values(mustParse(t, `curl "localhost/a/$ID/b%20c?x=1" -H "Authorization: Bearer abc" -d '{"ids":[7],"note":"two words","n":$N}'`)) {
		got = append(got, fmt.Sprint(v.Name, "=", v.Text))
	}
	if want := []string{"=a", "{{.Saved.ID}}=b c", "x=1", "ids=7", "Authorization=abc"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
