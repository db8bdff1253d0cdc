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

// RoleOf returns the role part of a link's name. For example, both relay.0/postgres and relay.0 give relay.
func RoleOf(link string) faults.Role {
	role, _, _ := strings.Cut(InstanceOf(link), ".")
	return faults.Role(role)
}

// ProgramOf returns the manifest's key of the program that has a link or an instance, as [faults.Instance.Role] has it.
func ProgramOf(link string) string {
	instance := InstanceOf(link)
	if i := strings.LastIndexByte(instance, '.'); i >= 0 {
		return instance[:i]
	}
	return instance
}

// ServerOf returns the server part of a link's name. For example, relay.0/postgres gives postgres, and relay.0
// gives "".
func ServerOf(link string) faults.Server {
	_, server, _ := strings.Cut(link, "/")
	return faults.Server(server)
}

// IsLinkBetween reports whether the link connects an instance of the role to the server.
func IsLinkBetween(link string, role faults.Role, server faults.Server) bool {
	return RoleOf(link) == role && ServerOf(link) == server
}
