package compose

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// rewriteVariableToHarnessServer rewrites an environment variable's value so that it points to the harness's servers. The
// harness's servers have different addresses, users, passwords and databases from those in the compose file. If a
// value does not clearly refer to a server, it is only escaped for use as a template.
func rewriteVariableToHarnessServer(name, value string, servers []composeServer) string {
	name = strings.ToUpper(name)
	if value == "" {
		return emptyPasswordTemplate(name, servers)
	}
	for _, s := range servers {
		if to, ok := s.rewriteURLToHarnessServer(value); ok {
			return to
		}
		if s.isAddressListOfThisServer(value) {
			return s.templateForField("Addr")
		}
		if s.isHostVariableOfThisServer(name, value) {
			return s.templateForField("Host")
		}
	}
	var found []string
	for _, s := range serversThatVariableMayReferTo(name, servers) {
		if to := s.rewriteSettingToHarnessServer(name, value); to != "" && !slices.Contains(found, to) {
			found = append(found, to)
		}
	}
	if len(found) == 1 {
		return found[0]
	}
	return Escape(value) // the value refers to no server, or it is ambiguous
}

// rewriteSettingToHarnessServer rewrites a variable that holds one connection setting, such as a password. It
// returns "" unless both the name and the value match a setting of this server.
func (s composeServer) rewriteSettingToHarnessServer(name, value string) string {
	switch {
	case (value == s.password || value == s.rootPassword) && containsAny(name, "PASS", "PWD"):
		return s.templateForField("Password")
	case (value == s.user || value == "root" && s.dialect == databases.MySQLDialect) && containsAny(name, "USER", "LOGIN"):
		return s.templateForField("User")
	case value == s.port && containsAny(name, "PORT"):
		return s.templateForField("Port")
	case value == s.database && s.kind == HostPostgres && containsAny(name, "DB", "DATABASE", "NAME"):
		return s.templateForField("Name")
	case value == s.database && s.kind == HostBroker && isVirtualHostVariable(name):
		return "{{.Stream}}"
	}
	return ""
}

// isHostVariableOfThisServer reports whether a variable holds the host name of this server.
func (s composeServer) isHostVariableOfThisServer(name, value string) bool {
	return slices.Contains(s.hostNames, value) && containsAny(name, "HOST", "SERVER", "ADDR") && !isVirtualHostVariable(name)
}

func isVirtualHostVariable(name string) bool { return containsAny(name, "VHOST", "VIRTUAL") }

// serversThatVariableMayReferTo returns the servers that an environment variable may refer to. For SHOP_USER, the first choice
// is the server whose host name is in SHOP_HOST. The second choice is a server that the variable's name mentions,
// as in POSTGRES_USER. A name without a prefix, such as PASSWORD, may refer to any server.
func serversThatVariableMayReferTo(name string, servers []composeServer) []composeServer {
	prefix, isSetting := connectionVariablePrefix(name)
	for _, matches := range []func(composeServer) bool{
		func(s composeServer) bool { return isSetting && slices.Contains(s.envVariablePrefixes, prefix) },
		func(s composeServer) bool { return s.isMentionedInVariableName(name) },
		func(composeServer) bool { return isSetting && prefix == "" },
	} {
		if list := slices.DeleteFunc(slices.Clone(servers), func(s composeServer) bool { return !matches(s) }); len(list) > 0 {
			return list
		}
	}
	return nil
}

// isMentionedInVariableName reports whether a variable's name mentions this server. A mention is one of the server's host
// names, or a typical word such as DB or BROKER.
func (s composeServer) isMentionedInVariableName(variable string) bool {
	usual := []string{"POSTGRES", "PG", "PSQL", "DB", "DATABASE", "DATASOURCE", "JDBC", "SQL"}
	if s.dialect == databases.MySQLDialect {
		usual = []string{"MYSQL", "MARIA", "DB", "DATABASE", "DATASOURCE", "JDBC", "SQL"}
	}
	if s.kind == HostBroker {
		usual = []string{"BROKER", "QUEUE", "MQ", "MESSAG", "EVENT"}
		for _, d := range brokers.All() {
			usual = append(usual, d.Compose.EnvNameHints...)
		}
	}
	words := splitIntoUpperCaseWords(variable)
	for _, word := range words {
		// Match only at the start of a word, so that MONGODB does not match DB and MYSQL does not match SQL.
		if slices.ContainsFunc(usual, func(u string) bool { return strings.HasPrefix(word, u) }) {
			return true
		}
	}
	return slices.ContainsFunc(s.hostNames, func(name string) bool {
		return strings.Contains("_"+strings.Join(words, "_")+"_", "_"+strings.Join(splitIntoUpperCaseWords(name), "_")+"_")
	})
}

// splitIntoUpperCaseWords splits a name into upper-case words.
func splitIntoUpperCaseWords(name string) []string {
	return strings.FieldsFunc(strings.ToUpper(name), func(r rune) bool { return strings.ContainsRune("_-.", r) })
}

// connectionVariablePattern matches the name of a variable that holds one connection setting, such as SHOP_USER.
var connectionVariablePattern = lazyregexp.New(`^(.*?)[_.-]*(USER([_-]?NAME)?|LOGIN|PASS(WORD|WD)?|PWD|PORT|HOST([_-]?NAME)?|SERVER|ADDR(ESS)?|VHOST|VIRTUAL[_-]?HOST)$`)

// connectionVariablePrefix returns the prefix of a variable's name, such as SHOP for SHOP_USER. The variables for one server
// usually share a prefix.
func connectionVariablePrefix(name string) (prefix string, isSetting bool) {
	m := connectionVariablePattern.FindStringSubmatch(name)
	if m == nil {
		return "", false
	}
	return m[1], true
}

// withVariablePrefixes returns a copy of the servers in which each server lists the prefixes of its environment
// variables. For example, if SHOP_HOST holds a server's host name, then SHOP_USER refers to the same server.
func withVariablePrefixes(servers []composeServer, env map[string]string) []composeServer {
	servers = slices.Clone(servers)
	for i, s := range servers {
		for name, value := range env {
			name = strings.ToUpper(name)
			if prefix, isSetting := connectionVariablePrefix(name); isSetting && s.isHostVariableOfThisServer(name, value) {
				servers[i].envVariablePrefixes = append(servers[i].envVariablePrefixes, prefix)
			}
		}
	}
	return servers
}
