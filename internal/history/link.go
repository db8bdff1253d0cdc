package history

import (
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// InstanceOf returns relay.0 for relay.0/postgres and for relay.0.
func InstanceOf(link string) string {
	instance, _, _ := strings.Cut(link, "/")
	return instance
}

// RoleOf returns relay for relay.0/postgres and for relay.0.
func RoleOf(link string) faults.Role {
	role, _, _ := strings.Cut(InstanceOf(link), ".")
	return faults.Role(role)
}

// ServerOf returns postgres for relay.0/postgres, and "" for relay.0.
func ServerOf(link string) faults.Server {
	_, server, _ := strings.Cut(link, "/")
	return faults.Server(server)
}

// Joins reports whether the link connects an instance of the role to the server.
func Joins(link string, role faults.Role, server faults.Server) bool {
	return RoleOf(link) == role && ServerOf(link) == server
}
