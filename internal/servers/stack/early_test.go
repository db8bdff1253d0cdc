package stack

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestAnEarlyBrokerServesOnlyIfItsKindIsAskedFor(t *testing.T) {
	for kind, wantedStarts := range map[brokers.Kind]int{brokers.HTTP: 1, brokers.SMTP: 2} {
		s := &Stack{dir: t.TempDir(), options: Options{BrokerKind: string(brokers.HTTP)}}
		s.startBrokerEarly(t.Context())
		if err := s.UseBroker(t.Context(), string(kind)); err != nil {
			t.Fatal(err)
		}
		if got := s.Broker.Descriptor().Kind; got != kind || s.startedBrokerCount != wantedStarts {
			t.Errorf("asked for %s, and got %s after %d starts", kind, got, s.startedBrokerCount)
		}
		if err := s.Broker.Close(); err != nil {
			t.Error(err)
		}
	}
}
