package supply

import (
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file puts a side service to which the service writes by HTTP behind a destination, so that those calls are tested.

func (sup *Supplier) isCallOfMock(a isolate.Attempt) bool {
	_, isService := sup.svc.Draft.Manifest.Services[a.LedTo]
	return isService && a.Protocol != isolate.ProtocolUnknown && !isolate.IsTelemetry(a)
}

// receiverOf returns the address of a connection, or the name of a mock, which every host name leads to.
func (sup *Supplier) receiverOf(a isolate.Attempt) string {
	if sup.isCallOfMock(a) {
		return a.LedTo
	}
	return a.Addr()
}

// DescribeReceiver says where the service expects a destination.
func DescribeReceiver(d manifest.Destination) string {
	if d.Answer.Service != "" {
		return "the side service " + d.Answer.Service
	}
	return d.Address
}
