package faults

// Role is the job of a process in an outbox: app, relay or consumer. [Instance.Role] holds the role as a string.
type Role string

// A manifest can define these roles.
const (
	App      Role = "app"      // writes an order and its event
	Relay    Role = "relay"    // publishes the event to the broker
	Consumer Role = "consumer" // applies the event
)

// Roles lists the roles in the order in which they handle an event.
func Roles() []Role { return []Role{App, Relay, Consumer} }

// Instance returns the role's replica with the given index.
func (r Role) Instance(index int) Instance { return Instance{Role: string(r), Index: index} }

// Is reports whether the instance has the role.
func (i Instance) Is(r Role) bool { return Role(i.Role) == r }

// To returns the link between the instance and a server.
func (i Instance) To(s Server) Link { return Link{Instance: i, Server: s} }
