package driver

import (
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/internal/brokers"
)

func TestEveryBrokerHasACompleteDriver(t *testing.T) {
	for _, d := range brokers.All() {
		entries := reflect.ValueOf(Of(d.Kind))
		for i := range entries.NumField() {
			if entries.Field(i).IsNil() {
				t.Errorf("the driver of %s has no %s", d.Kind, entries.Type().Field(i).Name)
			}
		}
	}
}
