package driver

import (
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestEveryBrokerHasACompleteDriver(t *testing.T) {
	for _, d := range brokers.All() {
		entries := reflect.ValueOf(Of(d.Kind))
		for i := range entries.NumField() {
			name := entries.Type().Field(i).Name
			isUnneeded := name == "Consume" && d.IsFinal || name == "Drop" && d.ServerURLScheme == ""
			if entries.Field(i).IsNil() && !isUnneeded && name != "Login" {
				t.Errorf("the driver of %s has no %s", d.Kind, name)
			}
		}
	}
}
