package history

import (
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// InstanceOf returns the instance part of a link's name. For example, both relay.0/postgres and relay.0 give
// relay.0.
func InstanceOf(link string) string {
	instance, _, _ := strings.Cut(link, "/")
	return instance
}

// RoleOf returns the role of a link or an instance. For example, relay.0/postgres gives relay, and consumers.billing.0 gives
// consumer.
func RoleOf(link string) faults.Role { return ProgramOf(link).Base() }

// ProgramOf is like [RoleOf], but tells several consumers apart: consumers.billing.0 gives consumers.billing.
func ProgramOf(link string) faults.Role {
	instance := InstanceOf(link)
	if i := strings.LastIndexByte(instance, '.'); i >= 0 {
		instance = instance[:i]
	}
	return faults.Role(instance)
}

// ServerOf returns the server part of a link's name. For example, relay.0/postgres gives postgres, and relay.0
// gives "". Every destination gives broker.
func ServerOf(link string) faults.Server { return ExactServerOf(link).Base() }

// ExactServerOf is like [ServerOf], but tells several destinations apart.
func ExactServerOf(link string) faults.Server {
	_, server, _ := strings.Cut(link, "/")
	return faults.Server(server)
}

// IsLinkBetween reports whether the link connects an instance of the role, or of one consumer program, to the server. A
// consumer's calls do not go to the broker.
func IsLinkBetween(link string, role faults.Role, server faults.Server) bool {
	return isWorkBetween(ProgramOf(link), link, role, server)
}

// isWorkBetween is [IsLinkBetween] for what one program does on the link. That may be a guest of the link's process.
func isWorkBetween(program faults.Role, link string, role faults.Role, server faults.Server) bool {
	return isOfRole(program, role) && ServerOf(link) == server && !makesCallsOn(program, link)
}
