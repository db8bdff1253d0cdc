package target

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/receiver"
)

// rejectionObserver is told each request that the user's mock has not accepted. It may be nil.
type rejectionObserver func(server faults.Server, topic string, body []byte)

// connectMocks makes each destination that has a mock pass its requests on to that side service.
func (l *Launcher) connectMocks(services *sideServices, stream broker.Stream, onRejection rejectionObserver) {
	streamByServer := map[faults.Server]broker.Stream{faults.Broker: stream}
	for _, d := range l.Destinations {
		streamByServer[d.Server] = d.Stream
	}
	for _, s := range services.services() {
		server := manifest.DestinationOfMock(l.Target.Manifest, s.name)
		if caller, ok := streamByServer[server].(broker.ConsumerCaller); ok {
			caller.CallConsumerWith(receiver.MockAt(s.addr, func(m *broker.Message) {
				if onRejection != nil {
					onRejection(server, m.Topic, m.Data)
				}
			}))
		}
	}
}

// proxyOfMock returns the one of a process's addresses that leads to a side service through a proxy, or "".
func (l *Launcher) proxyOfMock(service string, a manifest.Addresses) string {
	server := manifest.DestinationOfMock(l.Target.Manifest, service)
	if server == faults.Broker {
		return a.Broker.Addr
	}
	return a.Destinations[server.DestinationName()].Addr
}

// leadToServices gives the instance the addresses of the side services. That of a mock leads to the instance's proxy, because a call
// that went past it would count as never made. In isolation the router sees to that.
func (l *Launcher) leadToServices(services *sideServices, in *Instance) (err error) {
	if in.isolation != nil {
		in.isolation.services = services
	}
	seen := &sideServices{}
	for _, s := range services.services() {
		if proxy := l.proxyOfMock(s.name, in.Addresses); proxy != "" && in.isolation == nil {
			s = &sideService{name: s.name, config: s.config, addr: proxy}
		}
		seen.list = append(seen.list, s)
	}
	in.Addresses.Services, err = seen.addressesFor(in.container)
	return err
}
