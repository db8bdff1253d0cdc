package history

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

// Server returns the server of a fault that acts on a server, such as a restart. It returns "" for other faults.
func (f *Fault) Server() faults.Server {
	if faults.Kind(f.Do).Traits().ActsOn != faults.AServer {
		return ""
	}
	return faults.Server(f.On)
}

// Server is like [Fault.Server]. It also returns "" if the fault has not fired.
func (f FaultRecord) Server() faults.Server {
	if f.Fired == nil {
		return ""
	}
	return f.Fired.Fault.Server()
}

// InterruptedServer returns the server of a restart or a failover. It returns "" for other faults.
func (f *Fault) InterruptedServer() faults.Server {
	if !faults.Kind(f.Do).Traits().InterruptsServer {
		return ""
	}
	return f.Server()
}

// Interrupts reports whether the fault acts on the link, or interrupts the link's server.
func (f *Fault) Interrupts(link string) bool {
	return ServerOf(link) != "" && (f.On == link || f.InterruptedServer() == ExactServerOf(link))
}

// Restart says what a server had lost when it came back from a restart, before any client could use it.
type Restart struct {
	Server faults.Server `json:"server"`
	loss.Report
}
