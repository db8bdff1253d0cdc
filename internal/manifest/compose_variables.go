package manifest

import (
	"regexp"
	"slices"
	"strings"
)

// redirect makes of a variable's value one that leads to the harness's servers: they are
// elsewhere than those of the compose file, and their users, passwords and databases are
// others. What does not plainly mean one of the servers is left alone.
func redirect(name, value string, servers []standIn) string {
	if value == "" {
		return ""
	}
	name = strings.ToUpper(name)
	for _, s := range servers {
		if to, ok := s.redirectURL(value); ok {
			return to
		}
		if s.is == HostBroker && s.isAddresses(value) {
			return "{{.Broker.Addr}}"
		}
		if s.isHost(name, value) {
			return s.template("Host")
		}
	}
	var found []string
	for _, s := range about(name, servers) {
		if to := s.redirectPart(name, value); to != "" && !slices.Contains(found, to) {
			found = append(found, to)
		}
	}
	if len(found) == 1 {
		return found[0]
	}
	return Escape(value) // it means none of them, or nobody can tell which
}

// redirectPart is for a variable that has one part of what a client needs; empty when the
// server's is another, or its name does not say which part it is.
func (s standIn) redirectPart(name, value string) string {
	switch {
	case value == s.password && hasAny(name, "PASS", "PWD"):
		return s.template("Password")
	case value == s.user && hasAny(name, "USER", "LOGIN"):
		return s.template("User")
	case value == s.port && hasAny(name, "PORT"):
		return s.template("Port")
	case value == s.database && s.is == HostPostgres && hasAny(name, "DB", "DATABASE", "NAME"):
		return s.template("Database")
	case value == s.database && s.is == HostBroker && isVirtualHost(name):
		return "{{.Stream}}"
	}
	return ""
}

// isHost reports whether a variable has the host of the server.
func (s standIn) isHost(name, value string) bool {
	return slices.Contains(s.names, value) && hasAny(name, "HOST", "SERVER", "ADDR") && !isVirtualHost(name)
}

func isVirtualHost(name string) bool { return hasAny(name, "VHOST", "VIRTUAL") }

// about are the servers that a variable can be about: the one whose host stands in a
// variable that begins alike, else those that its name names. One that is called just
// PASSWORD can be about any.
func about(name string, servers []standIn) []standIn {
	group, isPart := groupOf(name)
	for _, is := range []func(standIn) bool{
		func(s standIn) bool { return isPart && slices.Contains(s.groups, group) },
		func(s standIn) bool { return s.isNamedIn(name) },
		func(standIn) bool { return isPart && group == "" },
	} {
		if list := slices.DeleteFunc(slices.Clone(servers), func(s standIn) bool { return !is(s) }); len(list) > 0 {
			return list
		}
	}
	return nil
}

// isNamedIn reports whether a variable's name has a word for such a server, or the name
// that the compose file gives this one.
func (s standIn) isNamedIn(variable string) bool {
	usual := []string{"POSTGRES", "PG", "PSQL", "DB", "DATABASE", "DATASOURCE", "JDBC", "SQL"}
	if s.is == HostBroker {
		usual = []string{"BROKER", "QUEUE", "MQ", "MESSAG", "EVENT", "RABBIT", "AMQP", "NATS", "KAFKA", "SQS"}
	}
	words := wordsOf(variable)
	for _, word := range words {
		// Only at its beginning: MONGODB and MYSQL are others.
		if slices.ContainsFunc(usual, func(u string) bool { return strings.HasPrefix(word, u) }) {
			return true
		}
	}
	return slices.ContainsFunc(s.names, func(name string) bool {
		return strings.Contains("_"+strings.Join(words, "_")+"_", "_"+strings.Join(wordsOf(name), "_")+"_")
	})
}

// wordsOf are the words of a name, in capitals.
func wordsOf(name string) []string {
	return strings.FieldsFunc(strings.ToUpper(name), func(r rune) bool { return strings.ContainsRune("_-.", r) })
}

// aPart is the name of a variable that has one part of what a client needs: SHOP_USER.
var aPart = regexp.MustCompile(`^(.*?)[_.-]*(USER([_-]?NAME)?|LOGIN|PASS(WORD|WD)?|PWD|PORT|HOST([_-]?NAME)?|SERVER|ADDR(ESS)?|VHOST|VIRTUAL[_-]?HOST)$`)

// groupOf is what a variable's name has in common with those of the other parts: SHOP.
func groupOf(name string) (group string, isPart bool) {
	m := aPart.FindStringSubmatch(name)
	if m == nil {
		return "", false
	}
	return m[1], true
}

// led notes which variables of a service are about which server: SHOP_USER is about the
// one that SHOP_HOST names.
func led(servers []standIn, env map[string]string) []standIn {
	servers = slices.Clone(servers)
	for i, s := range servers {
		for name, value := range env {
			name = strings.ToUpper(name)
			if group, isPart := groupOf(name); isPart && s.isHost(name, value) {
				servers[i].groups = append(servers[i].groups, group)
			}
		}
	}
	return servers
}
