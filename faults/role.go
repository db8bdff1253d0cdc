package faults

import (
	"slices"
	"strings"
)

// Role is the job of a process in an outbox: app, relay or consumer. [Instance.Role] holds the role as a string.
// Each of several consumer programs is a role of its own, see [ConsumerNamed].
type Role string

// A manifest can define these roles.
const (
	App      Role = "app"      // writes an order and its event
	Relay    Role = "relay"    // publishes the event to the broker
	Consumer Role = "consumer" // applies the event
)

// Roles lists the roles in the order in which they handle an event.
func Roles() []Role { return []Role{App, Relay, Consumer} }

const namedConsumerPrefix = "consumers."

// ConsumerNamed returns the role of a program under the manifest's key consumers, such as consumers.billing.
func ConsumerNamed(name string) Role { return Role(namedConsumerPrefix + name) }

// Base returns [Consumer] for a result of [ConsumerNamed], and any other role itself.
func (r Role) Base() Role {
	if strings.HasPrefix(string(r), namedConsumerPrefix) {
		return Consumer
	}
	return r
}

// IsValid reports whether a manifest can have the role. A consumer's name has letters, digits, dashes and underscores.
func (r Role) IsValid() bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
	name, isNamed := strings.CutPrefix(string(r), namedConsumerPrefix)
	return slices.Contains(Roles(), r) || isNamed && name != "" && strings.Trim(name, allowed) == ""
}

// Instance returns the role's replica with the given index.
func (r Role) Instance(index int) Instance { return Instance{Role: string(r), Index: index} }

// Is reports whether the instance has the role. The instances of all consumer programs have the role [Consumer] too.
func (i Instance) Is(r Role) bool { return Role(i.Role) == r || Role(i.Role).Base() == r }

// To returns the link between the instance and a server.
func (i Instance) To(s Server) Link { return Link{Instance: i, Server: s} }
