package service_test

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAnAddressKeepsItsParametersButNotItsServer(t *testing.T) {
	trial := manifest.Addresses{
		Database: manifest.DatabaseAddress{URL: "whole", Host: "h", Port: "1", User: "u", Password: "p", Name: "d"},
		Broker:   manifest.BrokerAddress{URL: "amqp://b/v"},
	}
	for given, want := range map[string]string{
		"postgres://a:b@db/shop":                                               "whole",
		"postgres://a:b@db/shop?search_path=sales":                             "postgres://u:p@h:1/d?search_path=sales&sslmode=disable",
		"postgresql://a:b@db/shop?schema=sales&host=db&sslmode=require":        "postgresql://u:p@h:1/d?schema=sales&host=h&sslmode=disable",
		"host=db dbname=shop password='a b=c' options='-c jit=off' sslcert=me": "host=h port=1 dbname=d user=u password=p sslmode=disable options='-c jit=off'",
		"amqp://a:b@mq/": "amqp://b/v",
		"amqps://a:b@mq/?heartbeat=5&cacertfile=ca.pem": "amqp://b/v?heartbeat=5",
	} {
		in := servicetest.Prepared(t, false, map[string]string{".env": `ADDRESS="` + given + `"`})
		if got, err := manifest.Expand(in.Draft.Manifest.App.Env["ADDRESS"], trial); got != want || err != nil {
			t.Errorf("%s became %s (%v), want %s", given, got, err, want)
		}
	}
}

func TestAnIsolatedAddressKeepsItsRoleAndNoSecret(t *testing.T) {
	for given, want := range map[string]string{
		"postgresql+asyncpg://clerk:hunter2@db/shop": "postgresql+asyncpg://clerk:outboxtest@db/shop",
		"nats://hunter2@mq":                          "nats://outboxtest:outboxtest@mq",
	} {
		if got := (hints.Setting{Name: "ADDRESS", Value: given}).PublicValue(); got != want {
			t.Errorf("%s became %s, want %s", given, got, want)
		}
	}
}
