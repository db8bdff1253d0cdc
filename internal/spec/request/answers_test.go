package request

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestSavedValueIsFoundByItsName(t *testing.T) {
	answers := []Answer{
		{"POST /login", manifest.Message{Header: map[string][]string{"Set-Cookie": {"s=1; Path=/"}}, Body: []byte(`{"refresh_token":"r","access_token":"a"}`)}},
		{"POST /customers", manifest.Message{Body: []byte(`{"id":7}`)}},
		{"POST /products", manifest.Message{Body: []byte(`{"id":8}`)}},
	}
	for variable, want := range map[string]string{"TOKEN": "a", "CUSTOMER_ID": "7", "PRODUCT_ID": "8", "COOKIE": "s=1", "TENANT": ""} {
		if i, f, ok := SavedValue(variable, answers); f.Value != want || ok && Find(f.Rule, answers[i].Message) != want {
			t.Errorf("$%s is %+v of answer %d, want %q", variable, f, i, want)
		}
	}
}
